import Module from 'node:module';
import { dirname } from 'node:path';
import { rememberScript } from '@reeve/execution/script-texts';
import { warnOnce } from '@reeve/sdk/in-handler';
import type { createJiti as CreateJiti, JitiOptions, JSXOptions, TransformOptions } from 'jiti';
import { findTsconfig, type Tsconfig } from '../../tsconfig.ts';
import { COMPILER_VERSION, compile, needsCompiler, toEmitOptions } from './compile.ts';
import { keepLines } from './keep-lines.ts';
import { linkImports } from './link-imports.ts';
import { isInEsPackage, type ModuleRules, toModuleRules } from './module-rules.ts';

/** Imports a TypeScript or JSX module with the path aliases and compiler options of its project. */
export async function importTypeScript(module: string): Promise<Record<string, unknown>> {
  // The bundle would hoist a static import of this external package into the start of every runner.
  const { createJiti } = await import('jiti');
  const tsconfig = findTsconfig(module);
  const hasAliases =
    tsconfig.kind === 'found' && (tsconfig.compilerOptions.paths ?? tsconfig.compilerOptions.baseUrl) !== undefined;
  const transformer = new Transformer(createJiti, tsconfig);
  const options: JitiOptions = {
    interopDefault: false,
    fsCache: false,
    jsx: toJsxOptions(tsconfig),
    transform: (file) => {
      const code = transformer.transform(file);
      rememberScript(file.filename ?? '', toScriptText(code, file));
      return { code };
    },
    ...(hasAliases && { tsconfigPaths: tsconfig.directory }),
  };
  try {
    return await createJiti(import.meta.url, options).import(module);
  } catch (error) {
    if (tsconfig.kind === 'unreadable' && error instanceof Error) {
      error.message = `${error.message.split('\nRequire stack:')[0]}. tsconfig.json was not applied: ${tsconfig.reason}`;
    }
    throw error;
  }
}

/** The text that jiti evaluates for this code. */
function toScriptText(code: string, { async }: TransformOptions): string {
  const parameters = 'exports, require, module, __filename, __dirname, jitiImport, jitiESMResolve';
  return `(${async ? 'async ' : ''}function (${parameters}) { ${code}\n});`;
}

/** Turns source files into the code that jiti evaluates, and caches it on disk. */
class Transformer {
  readonly #ofModule: Tsconfig;
  readonly #byDirectory = new Map<string, Tsconfig>();
  readonly #babel: (file: TransformOptions) => string;
  readonly #cached: (file: TransformOptions) => string;

  constructor(createJiti: typeof CreateJiti, tsconfig: Tsconfig) {
    this.#ofModule = tsconfig;
    this.#babel = createJiti(import.meta.url, { fsCache: false }).transform;
    this.#cached = createJiti(import.meta.url, { transform: (file) => ({ code: this.#compile(file) }) }).transform;
  }

  transform(file: TransformOptions): string {
    const tsconfig = this.#findTsconfig(file.filename ?? '');
    const emit = toEmitOptions(tsconfig);
    const settings = JSON.stringify([COMPILER_VERSION, emit, file.jsx, this.#findRules(file.filename ?? '')]);
    // jiti validates a cached file only by its source, so the settings become part of that.
    const source = `${file.source}\n// ${Buffer.from(settings).toString('hex')}`;
    const code = this.#cached({ ...file, source });
    if (tsconfig.kind !== 'found' && file.ts === true && code.includes('__decorate(')) {
      const reason =
        tsconfig.kind === 'none' ? 'there is no tsconfig.json' : `tsconfig.json is unreadable (${tsconfig.reason})`;
      warnOnce(
        `Decorators are compiled with "experimentalDecorators", because ${reason}. Standard decorators do not work that way. Deploy tsconfig.json with the handlers.`,
        'REEVE_TSCONFIG_MISSING',
      );
    }
    return code;
  }

  #compile(file: TransformOptions): string {
    const { source, filename = '' } = file;
    const emit = toEmitOptions(this.#findTsconfig(filename));
    // Babel's own handling of a JSX factory would drop its import as unused.
    const hasFactory = filename.endsWith('x') && emit.jsxFactory !== undefined;
    const link = linkImports(this.#findRules(filename));
    if (file.ts !== true || !(hasFactory || needsCompiler(source, emit)))
      return this.#babel({ ...file, babel: { plugins: [link] } });
    const { code, sourceMap } = compile(source, filename, emit);
    return this.#babel({
      ...file,
      source: code,
      ts: false,
      babel: { comments: false, inputSourceMap: false, plugins: [keepLines(sourceMap), link] },
    });
  }

  #findRules(file: string): ModuleRules {
    return toModuleRules(file, { tsconfig: this.#findTsconfig(file), isInEsPackage: isInEsPackage(file) });
  }

  /** In a monorepo, each package has its own settings. */
  #findTsconfig(file: string): Tsconfig {
    const nearest = this.#byDirectory.get(dirname(file)) ?? findTsconfig(file);
    this.#byDirectory.set(dirname(file), nearest);
    return nearest.kind === 'none' ? this.#ofModule : nearest;
  }
}

function toJsxOptions(tsconfig: Tsconfig): JSXOptions {
  const options = tsconfig.kind === 'found' ? tsconfig.compilerOptions : {};
  const { jsx, jsxImportSource, jsxFactory = 'React.createElement', jsxFragmentFactory = 'React.Fragment' } = options;
  if (jsx === 'react') return { runtime: 'classic', pragma: jsxFactory, pragmaFrag: jsxFragmentFactory };
  return { runtime: 'automatic', ...(jsxImportSource !== undefined && { importSource: jsxImportSource }) };
}

/**
 * With `moduleResolution: nodenext`, `./view.js` can name `view.tsx`, but jiti only tries `view.ts`. jiti has no resolver
 * hook, so this extends the CommonJS resolver that jiti calls.
 */
function resolveJsToTsx(): void {
  const loader = Module as unknown as { _resolveFilename: (request: string, ...rest: unknown[]) => string };
  const resolve = loader._resolveFilename.bind(Module);
  const tryResolve = (request: string, rest: readonly unknown[]) => {
    try {
      return resolve(request, ...rest);
    } catch {
      return undefined;
    }
  };
  loader._resolveFilename = (request, ...rest) => {
    if (!/^[./].*\.js$/.test(request)) return resolve(request, ...rest);
    const stem = request.slice(0, -'.js'.length);
    // If no candidate exists, the last call throws Node's own error.
    const found = tryResolve(request, rest) ?? tryResolve(`${stem}.ts`, rest) ?? tryResolve(`${stem}.tsx`, rest);
    return found ?? resolve(request, ...rest);
  };
}

resolveJsToTsx();
