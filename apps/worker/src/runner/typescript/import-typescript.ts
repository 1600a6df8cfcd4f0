import { dirname } from 'node:path';
import type { createJiti as CreateJiti, JitiOptions, TransformOptions } from 'jiti';
import { findTsconfig, type Tsconfig } from '../../tsconfig.ts';
import { COMPILER_VERSION, CompileError, compile, toTransformOptions } from './compile.ts';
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
    jsx: true,
    transform: (file) => ({ code: transformer.transform(file) }),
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
    const { filename = '' } = file;
    const tsconfig = this.#findTsconfig(filename);
    const options = toTransformOptions(tsconfig, this.#ofModule);
    const settings = JSON.stringify([COMPILER_VERSION, tsconfig.kind, options, this.#findRules(filename)]);
    // jiti validates a cached file only by its source, so the settings become part of that.
    return this.#cached({ ...file, source: `${file.source}\n// ${Buffer.from(settings).toString('hex')}` });
  }

  /** Oxc compiles the syntax. jiti's Babel then turns the module into a function. */
  #compile(file: TransformOptions): string {
    const { source, filename = '' } = file;
    const tsconfig = this.#findTsconfig(filename);
    const { code, sourceMap, hasDecorators } = compile(source, filename, toTransformOptions(tsconfig, this.#ofModule));
    if (hasDecorators && tsconfig.kind !== 'found') {
      const message = `${filename} has decorators, and only a tsconfig.json can say of which kind. Deploy it with the handlers`;
      throw new CompileError({ code: 'module_unloadable' }, message);
    }
    const plugins = [keepLines(sourceMap), linkImports(this.#findRules(filename))];
    const babel = { comments: false, inputSourceMap: false, plugins };
    return this.#babel({ ...file, source: code, ts: false, jsx: false, babel });
  }

  #findRules(file: string): ModuleRules {
    return toModuleRules(file, { tsconfig: this.#findTsconfig(file), isInEsPackage: isInEsPackage(file) });
  }

  /** In a monorepo, each package has its own settings. */
  #findTsconfig(file: string): Tsconfig {
    const nearest = this.#byDirectory.getOrInsertComputed(dirname(file), () => findTsconfig(file));
    return nearest.kind === 'none' ? this.#ofModule : nearest;
  }
}
