import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { LIBRARY, OUT, PORTABLE, ROOT } from './entries.ts';
import { PackageError } from './package-error.ts';
import { pruneDeclarations } from './portable-declarations.ts';
import { PROJECT, workspaceSources } from './project.ts';

/** Where the compiler leaves the declarations of all sources. */
const EMITTED = join(OUT, 'types');
/** A module that a declaration names: `from '…'` or `import('…')`. */
const SPECIFIER = /(\bfrom |\bimport\()(['"])([^'"]+)\2/g;
/** TypeScript 7 loads `@types` packages only when they are referenced. */
const NODE_TYPES = '/// <reference types="node" />';
const SOURCE_MAP = /\n\/\/# sourceMappingURL=.*\s*$/;

/**
 * Writes the declaration files that the entry points reach. They are CommonJS, so that both module formats can re-export
 * them. Workspace package names become relative paths.
 */
export function declare(): void {
  const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
  const { status } = spawnSync(process.execPath, [tsc, '-p', PROJECT], { cwd: ROOT, stdio: 'inherit' });
  if (status !== 0) throw new PackageError('the types of the package cannot be written');
  const files = reached(Object.values(LIBRARY));
  const portable = reachedWithoutNode(Object.values(PORTABLE));
  rmSync(EMITTED, { recursive: true });
  write(join(EMITTED, 'package.json'), '{ "type": "commonjs" }\n');
  for (const { place, text } of files.values()) write(join(EMITTED, place), text);
  for (const [source, text] of portable)
    write(join(EMITTED, 'portable', placeOf(source).replace(/\.ts$/, '.d.ts')), text);
  for (const [name, source] of Object.entries(LIBRARY)) writeEntry(name, placeOf(source), `${NODE_TYPES}\n`);
  for (const [name, source] of Object.entries(PORTABLE)) writeEntry(name, `portable/${placeOf(source)}`, '');
}

function writeEntry(name: string, place: string, head: string): void {
  write(join(OUT, `${name}.d.ts`), `${head}export * from './types/${asJavaScript(place)}';\n`);
  write(join(OUT, `cjs/${name}.d.cts`), `${head}export * from '../types/${asJavaScript(place)}';\n`);
}

interface Declaration {
  /** Below the folder of types. */
  readonly place: string;
  readonly text: string;
}

/** Collects the declarations of these sources and their transitive imports. */
function reached(sources: readonly string[]): ReadonlyMap<string, Declaration> {
  const paths = workspaceSources();
  const found = new Map<string, Declaration>();
  const waiting = [...sources];
  for (let source = waiting.pop(); source !== undefined; source = waiting.pop()) {
    if (found.has(source)) continue;
    const from = source;
    const text = readEmitted(from).replace(SPECIFIER, (whole, before: string, quote: string, specifier: string) => {
      if (specifier.startsWith('node:')) return whole;
      // Only applications that have NestJS import `reeve/nestjs`.
      if (specifier === '@nestjs/common' && from.includes('/nestjs/')) return whole;
      const target = specifier.startsWith('.') ? join(dirname(from), specifier) : paths[specifier];
      if (target === undefined) throw foreign(specifier, from);
      waiting.push(target);
      return `${before}${quote}${toSpecifier(from, target)}${quote}`;
    });
    found.set(from, { place: placeOf(from).replace(/\.ts$/, '.d.ts'), text });
  }
  return found;
}

/** Collects only the declarations that the exports of these sources use, by source. */
function reachedWithoutNode(sources: readonly string[]): ReadonlyMap<string, string> {
  const paths = workspaceSources();
  const resolve = (specifier: string, from: string) =>
    specifier.startsWith('.') ? join(dirname(from), specifier) : paths[specifier];
  const texts = pruneDeclarations(sources, { read: readEmitted, resolve, toSpecifier });
  for (const [source, text] of texts) {
    const [name] = /'node:\w+'|\bNodeJS\.\w+|: Buffer\b/.exec(text) ?? [];
    if (name !== undefined) throw foreign(name, source);
  }
  return texts;
}

function readEmitted(source: string): string {
  return readFileSync(join(EMITTED, source.replace(/\.ts$/, '.d.ts')), 'utf8').replace(SOURCE_MAP, '\n');
}

function toSpecifier(from: string, to: string): string {
  const path = relative(dirname(placeOf(from)), asJavaScript(placeOf(to)));
  return path.startsWith('.') ? path : `./${path}`;
}

/** `packages/coordination/client/src/client.ts` is `client/client.ts`. */
function placeOf(source: string): string {
  return source.replace(/^.*?([^/]+)\/src\//, '$1/');
}

function asJavaScript(path: string): string {
  return path.replace(/\.ts$/, '.js');
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

function foreign(specifier: string, source: string): PackageError {
  return new PackageError(
    `public types name ${specifier} (in ${source}), which users may not have: keep it out of them`,
  );
}
