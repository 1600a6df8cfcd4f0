// Copies the declarations of a checkout's public modules, and of everything they import, into a directory. The copy has one
// subdirectory per package, no comments, and relative imports only.
// usage: node write-types.js CHECKOUT DIRECTORY
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import ts from 'typescript-5';
import { entryOf, PUBLIC_MODULES, resolveTypes, typeSettings } from './public-modules.ts';

const [checkout = '', directory = ''] = process.argv.slice(2).map((path) => resolve(path));
const entries = PUBLIC_MODULES.map((name) => entryOf(name, checkout));
const printer = ts.createPrinter({ removeComments: true });
for (const file of ts.createProgram(entries, typeSettings).getSourceFiles()) {
  const path = toCopyPath(file.fileName);
  if (path === undefined) continue;
  const toRelativeImport = (specifier: string) => {
    const target = toCopyPath(resolveTypes(specifier, file.fileName)) ?? specifier;
    return `./${relative(dirname(path), target)}`.replace(/^\.\/\.\./, '..').replace(/\.d\.ts$/, '.ts');
  };
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, printer.printFile(file).replace(/(?<=["'])@reeve\/[\w/-]+(?=["'])/g, toRelativeImport));
}

/** Maps `packages/coordination/client/dist/hosts.d.ts` to `<directory>/client/hosts.d.ts`; undefined for third-party files. */
function toCopyPath(file: string): string | undefined {
  const inCheckout = relative(checkout, file).split(sep).join('/');
  const [, name, path = ''] = /^(?:packages\/\w+|apps)\/([\w-]+)\/dist\/(.*)$/.exec(inCheckout) ?? [];
  return name === undefined ? undefined : join(directory, name, path);
}
