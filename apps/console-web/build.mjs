// Bundles the console's web pages. Usage: node build.mjs DIRECTORY [METAFILE]
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('../..', import.meta.url));
const sources = 'apps/console-web/src';
const [, , folder = 'dist/pages', metafilePath] = process.argv;

// When npm installs from a git repository, workspace packages are neither compiled nor linked.
const packages = [
  'apps/console',
  'packages/foundation/base',
  'packages/scheduling/sdk-core',
  'packages/scheduling/tasks',
];
const alias = Object.fromEntries(
  packages.flatMap((directory) => {
    const { name, exports } = JSON.parse(readFileSync(join(root, directory, 'package.json'), 'utf8'));
    // An alias also applies to the paths below it, so a pattern needs only its directory.
    const toPath = (...parts) => join(...parts).replace(/.\*.*/, '');
    return Object.entries(exports).map(([subpath, { source }]) => [
      toPath(name, subpath),
      toPath(root, directory, source),
    ]);
  }),
);

rmSync(folder, { recursive: true, force: true });
mkdirSync(folder, { recursive: true });
const { metafile } = await build({
  absWorkingDir: root,
  entryPoints: ['main.tsx', 'style.css', 'icon.svg', 'icon-alert.svg'].map((name) => `${sources}/${name}`),
  entryNames: '[name]-[hash]',
  chunkNames: '[name]-[hash]',
  outdir: resolve(folder),
  alias,
  bundle: true,
  splitting: true,
  minify: true,
  format: 'esm',
  target: ['es2022'],
  jsx: 'automatic',
  jsxImportSource: 'preact',
  loader: { '.svg': 'copy' },
  legalComments: 'none',
  metafile: true,
  logLevel: 'warning',
});

/** File names include a content hash, so browsers can cache them indefinitely. */
const names = new Map(
  Object.entries(metafile.outputs).map(([path, { entryPoint = '' }]) => [basename(entryPoint), basename(path)]),
);
const page = readFileSync(join(root, sources, 'index.html'), 'utf8').replaceAll(
  /\/assets\/([\w.-]+)/g,
  (_, name) => `/assets/${names.get(name)}`,
);
writeFileSync(join(folder, 'index.html'), page);
if (metafilePath !== undefined) writeFileSync(metafilePath, JSON.stringify(metafile));
