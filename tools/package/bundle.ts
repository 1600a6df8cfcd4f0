import { readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { type BuildOptions, build, type Metafile, type Plugin } from 'esbuild';
import { LIBRARY, OUT, PORTABLE, PROGRAMS, ROOT, RUNNERS } from './entries.ts';
import { PackageError } from './package-error.ts';
import { PROJECT } from './project.ts';

/**
 * Without code splitting, a module that is also imported dynamically is initialized lazily. With "sideEffects": false,
 * esbuild drops that initialization where the module is reached through `export *`.
 */
const UNSPLIT = { ignoreAnnotations: true } as const;

/** These import nothing dynamically, so they do without `UNSPLIT`, which would keep all unused modules. */
const STATIC_RUNNERS = ['runner/commands-main', 'runner/watchdog'];

/** The CommonJS replacement for `import.meta.url`. */
const MODULE_URL = "const $moduleUrl = require('node:url').pathToFileURL(__filename).href;";

/** An ES module, which the CommonJS files could not require. */
const INLINED = ['@noble/hashes'];

/** Loading string-width compiles Unicode patterns, which takes a sixth of a command's time. ASCII text does not need them. */
const LAZY_STRING_WIDTH: Plugin = {
  name: 'lazy-string-width',
  setup({ onResolve, onLoad }) {
    const namespace = 'lazy';
    onResolve({ filter: /^string-width$/ }, ({ path }) => ({ path, namespace }));
    onLoad({ filter: /^string-width$/, namespace }, () => ({
      contents: `import { createRequire } from 'node:module';
const load = createRequire(import.meta.url);
export default (text) => (/^[ -~]*$/.test(text) ? text.length : load('string-width').default(text));`,
    }));
  },
};

/** Without this, a chunk would import a library even if it has dropped all the code that uses it. */
const PURE_LIBRARIES: Plugin = {
  name: 'pure-libraries',
  setup({ onResolve, initialOptions: { external = [] } }) {
    onResolve({ filter: /^[@a-z]/ }, ({ path }) =>
      external.some((name) => path === name || path.startsWith(`${name}/`))
        ? { external: true, sideEffects: false }
        : undefined,
    );
  },
};

/**
 * esbuild makes a chunk for each set of importers, and Node.js spends more time per file than on the code of a small one. It does
 * not know that program.ts is loaded before any command, so this makes each lazy import of a command depend on it. The modules
 * of program.ts then share their importers, and so one chunk.
 */
const ONE_PROGRAM_CHUNK: Plugin = {
  name: 'one-program-chunk',
  setup({ onResolve, onLoad, resolve }) {
    const namespace = 'command';
    onResolve({ filter: /^(\.|@reeve\/)/ }, async ({ path, kind, importer, resolveDir }) => {
      const isInCommand = /apps[\\/](cli|command|serve|hosts|backup)[\\/]src[\\/](?!main\.ts)/.test(importer);
      if (kind !== 'dynamic-import' || !isInCommand) return undefined;
      const target = await resolve(path, { kind: 'import-statement', resolveDir });
      return { path: relative(ROOT, target.path), namespace, errors: target.errors };
    });
    onLoad({ filter: /./, namespace }, ({ path }) => ({
      contents: `import './apps/cli/src/program.ts'; export * from ${JSON.stringify(`./${path}`)};`,
      resolveDir: ROOT,
    }));
  },
};

/** Nest injects by class, so `reeve/nestjs` must use the same `Reeve` as the application. */
const SHARED_MAIN_ENTRY: Plugin = {
  name: 'shared-main-entry',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\.\/index\.ts$/ }, ({ importer }) =>
      /library[\\/]src[\\/]nestjs[\\/]/.test(importer) ? { path: './index.cjs', external: true } : undefined,
    );
  },
};

/** Drops the modules behind the index of `tasks` that nothing uses. Some build schemas, and would load zod. */
const PURE_INDEXES: Plugin = {
  name: 'pure-indexes',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\.?\// }, ({ path, resolveDir }) =>
      /scheduling[\\/]tasks[\\/]src/.test(resolveDir)
        ? { path: join(resolveDir, path), sideEffects: false }
        : undefined,
    );
  },
};

/** Bundles Reeve's own packages, and returns the metafiles. Libraries stay dependencies. */
export async function bundle(): Promise<readonly Metafile[]> {
  const common = {
    absWorkingDir: ROOT,
    outdir: OUT,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    tsconfig: PROJECT,
    external: dependencies(),
    plugins: [PURE_LIBRARIES],
    minifySyntax: true,
    minifyWhitespace: true,
    // Node.js prints the line of an uncaught error.
    lineLimit: 160,
    legalComments: 'none',
    metafile: true,
    logLevel: 'warning',
  } satisfies BuildOptions;
  // For no platform, an import of a Node module fails the build.
  const portable = {
    ...common,
    entryPoints: PORTABLE,
    platform: 'neutral',
    mainFields: ['module'],
    target: 'es2022',
    minify: true,
    plugins: [PURE_INDEXES, PURE_LIBRARIES],
  } satisfies BuildOptions;
  const built = await Promise.all([
    build({
      ...common,
      entryPoints: { ...LIBRARY, ...PROGRAMS },
      splitting: true,
      plugins: [ONE_PROGRAM_CHUNK, LAZY_STRING_WIDTH, PURE_LIBRARIES],
      chunkNames: 'chunks/[name]-[hash]',
    }),
    ...Object.entries(RUNNERS).map(([name, source]) =>
      build({ ...common, ...(!STATIC_RUNNERS.includes(name) && UNSPLIT), entryPoints: { [name]: source } }),
    ),
    build(portable),
    build({ ...portable, ...commonJs() }),
    ...bundleCommonJs(common),
  ]);
  for (const name of Object.keys(SHARED))
    writeFileSync(`${OUT}/cjs/${name}.cjs`, `module.exports = require('./library.cjs').${name}();\n`);
  for (const name of STATIC_RUNNERS) checkStatic(name);
  const metafiles = built.map(({ metafile }) => metafile);
  writeSources(metafiles);
  return metafiles;
}

/** Lists the sources of each output, for the tests of what a command loads. The package does not ship the list. */
function writeSources(metafiles: readonly Metafile[]): void {
  const outputs = metafiles.flatMap(({ outputs }) => Object.entries(outputs));
  const sources = outputs.map(([file, { inputs }]) => [
    file,
    Object.keys(inputs).filter((source) => inputs[source]?.bytesInOutput),
  ]);
  writeFileSync(`${OUT}/sources.json`, JSON.stringify(Object.fromEntries(sources)));
}

/** `reeve/nestjs` is apart, because an application's bundler would look for NestJS wherever it is named. */
const { nestjs: NESTJS, ...SHARED } = LIBRARY;

/**
 * Bundles the copy for loaders that cannot require an ES module, such as Jest's. The entry points share one file, in which
 * each is initialized on first use.
 */
function bundleCommonJs(common: BuildOptions & { metafile: true }): readonly Promise<{ metafile: Metafile }>[] {
  const options = {
    ...common,
    ...commonJs(),
    ...UNSPLIT,
    minify: true,
    keepNames: true,
    supported: { 'dynamic-import': false },
    banner: { js: MODULE_URL },
    define: { 'import.meta.url': '$moduleUrl' },
  };
  const contents = Object.entries(SHARED)
    .map(([name, source]) => `exports.${name} = () => require('./${source}');`)
    .join('\n');
  return [
    build({ ...options, stdin: { contents, resolveDir: ROOT }, outdir: '', outfile: `${OUT}/cjs/library.cjs` }),
    build({ ...options, entryPoints: { nestjs: NESTJS }, plugins: [SHARED_MAIN_ENTRY] }),
  ];
}

function commonJs() {
  return {
    format: 'cjs',
    outdir: `${OUT}/cjs`,
    outExtension: { '.js': '.cjs' },
    external: dependencies().filter((name) => !INLINED.includes(name)),
  } satisfies BuildOptions;
}

function checkStatic(name: string): void {
  if (!readFileSync(`${OUT}/${name}.js`, 'utf8').includes('__esm(')) return;
  throw new PackageError(
    `${name} initializes modules lazily, and the bundler may have dropped an initialization. Import only entry points ` +
      'that reach no import(), such as @reeve/attempts/attempt.',
  );
}

function dependencies(): string[] {
  const manifest = JSON.parse(readFileSync(`${ROOT}/package.json`, 'utf8')) as Manifest;
  return Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies });
}

interface Manifest {
  readonly peerDependencies: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
}
