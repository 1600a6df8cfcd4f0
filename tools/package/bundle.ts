import { readFileSync } from 'node:fs';
import { join } from 'node:path';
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

/**
 * Lets CommonJS libraries within an ES module require Node's built-in modules. Applications bundle this line again:
 * `import.meta.url` is undefined in their CommonJS output, and webpack rewrites an imported `createRequire`.
 */
const REQUIRE =
  "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url ?? process.execPath);";

/** The CommonJS replacement for `import.meta.url`. */
const MODULE_URL = "const $moduleUrl = require('node:url').pathToFileURL(__filename).href;";

/** Zod's namespace keeps all of its translations alive, which doubles its size. Reeve's messages are in English. */
const ZOD_IN_ENGLISH: Plugin = {
  name: 'zod-in-english',
  setup({ onLoad }) {
    onLoad({ filter: /[\\/]zod[\\/]v4[\\/]locales[\\/]index\.js$/ }, () => ({
      contents: "export { default as en } from './en.js';",
    }));
  },
};

/** Loading string-width compiles Unicode patterns, which takes a sixth of a command's time. ASCII text does not need them. */
const LAZY_STRING_WIDTH: Plugin = {
  name: 'lazy-string-width',
  setup({ onResolve, onLoad }) {
    const namespace = 'lazy';
    onResolve({ filter: /^string-width$/, namespace: 'file' }, ({ path, resolveDir, kind }) =>
      kind === 'import-statement' ? { path, namespace, pluginData: resolveDir } : undefined,
    );
    onLoad({ filter: /^string-width$/, namespace }, ({ pluginData }) => ({
      contents:
        "export default (text) => (/^[ -~]*$/.test(text) ? text.length : require('string-width').default(text));",
      resolveDir: pluginData as string,
    }));
  },
};

/** The console replaces Fastify's schema compilers, but would still have to parse them at every start. */
const WITHOUT_SCHEMA_COMPILERS: Plugin = {
  name: 'without-schema-compilers',
  setup({ onResolve, onLoad }) {
    const namespace = 'omitted';
    onResolve({ filter: /^@fastify\/(ajv|fast-json-stringify)-compiler$/ }, ({ path }) => ({ path, namespace }));
    onLoad({ filter: /^/, namespace }, () => ({ contents: '' }));
  },
};

/** Nest injects by class, so `reeve/nestjs` must use the same `Reeve` as the application. CommonJS has no shared chunks. */
const SHARED_MAIN_ENTRY: Plugin = {
  name: 'shared-main-entry',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\.\/index\.ts$/ }, ({ importer }) =>
      /library[\\/]src[\\/]nestjs[\\/]/.test(importer) ? { path: './index.cjs', external: true } : undefined,
    );
  },
};

/** Drops the modules behind the index of `tasks` that nothing uses. Some build schemas, and would keep all of zod. */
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

/** Writes the JavaScript bundles and returns their metafiles. */
export async function bundle(): Promise<readonly Metafile[]> {
  const common = {
    absWorkingDir: ROOT,
    outdir: OUT,
    bundle: true,
    platform: 'node',
    target: 'node26',
    tsconfig: PROJECT,
    external: dependencies(),
    plugins: [ZOD_IN_ENGLISH],
    minifySyntax: true,
    legalComments: 'none',
    metafile: true,
    logLevel: 'warning',
  } satisfies BuildOptions;
  const modules = { ...common, format: 'esm', banner: { js: REQUIRE } } as const;
  // For no platform, an import of a Node module fails the build.
  const portable = {
    ...common,
    entryPoints: PORTABLE,
    platform: 'neutral',
    mainFields: ['module'],
    target: 'es2022',
    minify: true,
    plugins: [PURE_INDEXES],
  } satisfies BuildOptions;
  const built = await Promise.all([
    build({
      ...modules,
      entryPoints: { ...LIBRARY, ...PROGRAMS },
      splitting: true,
      plugins: [...common.plugins, LAZY_STRING_WIDTH, WITHOUT_SCHEMA_COMPILERS],
      chunkNames: 'chunks/[name]-[hash]',
    }),
    ...Object.entries(RUNNERS).map(([name, source]) =>
      build({ ...modules, ...(!STATIC_RUNNERS.includes(name) && UNSPLIT), entryPoints: { [name]: source } }),
    ),
    build({
      ...common,
      format: 'cjs',
      ...UNSPLIT,
      banner: { js: MODULE_URL },
      define: { 'import.meta.url': '$moduleUrl' },
      plugins: [...common.plugins, SHARED_MAIN_ENTRY],
      entryPoints: LIBRARY,
      outdir: `${OUT}/cjs`,
      outExtension: { '.js': '.cjs' },
    }),
    build({ ...portable, format: 'esm' }),
    build({ ...portable, format: 'cjs', outdir: `${OUT}/cjs`, outExtension: { '.js': '.cjs' } }),
    // A file of its own, which only the runners that need the compiler load.
    build({
      ...common,
      format: 'cjs',
      minify: true,
      external: ['source-map-support'],
      entryPoints: { typescript: 'typescript-5' },
      outExtension: { '.js': '.cjs' },
    }),
  ]);
  const metafiles = built.map(({ metafile }) => metafile);
  for (const metafile of metafiles) checkDynamicImports(metafile);
  for (const name of STATIC_RUNNERS) checkStatic(name);
  return metafiles;
}

/**
 * In the bundle, a dynamic import of a CommonJS module has only a default export. Node.js also detects named exports, so
 * code that uses them passes the tests from source and fails for users.
 */
function checkDynamicImports({ inputs }: Metafile): void {
  for (const [file, { imports }] of Object.entries(inputs)) {
    if (file.includes('node_modules/')) continue;
    for (const { kind, path, original } of imports) {
      if (kind !== 'dynamic-import' || inputs[path]?.format !== 'cjs') continue;
      const lines = readFileSync(`${ROOT}/${file}`, 'utf8').split('\n');
      const uses = lines.filter((line) => line.includes(`import('${original}')`));
      if (uses.every((line) => /\{ default: \w+ \} = await import/.test(line))) continue;
      throw new PackageError(
        `${file} imports the CommonJS module "${original}" dynamically. Use only its default export, or re-export ` +
          'the names from a local module and import that.',
      );
    }
  }
}

function checkStatic(name: string): void {
  if (!readFileSync(`${OUT}/${name}.js`, 'utf8').includes('__esm(')) return;
  throw new PackageError(
    `${name} initializes modules lazily, and the bundler may have dropped an initialization. Import only entry points ` +
      'that reach no import(), such as @reeve/execution/attempt.',
  );
}

/** The runtime dependencies, which are not bundled. */
function dependencies(): string[] {
  const manifest = JSON.parse(readFileSync(`${ROOT}/package.json`, 'utf8')) as Manifest;
  return Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies });
}

interface Manifest {
  readonly peerDependencies: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
}
