import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Tsconfig } from '../../tsconfig.ts';

/** What one kind of import does with a CommonJS module after tsc. */
export interface ImportRule {
  /** Which build of a package that has both is loaded. */
  readonly condition: 'import' | 'require';
  /** The default import: `module.exports`, its `default`, or the latter only if the module has `__esModule`. */
  readonly default: 'exports' | 'property' | 'interop';
}

/** The rules of one file, for its import declarations and for `import()`. */
export interface ModuleRules {
  readonly static: ImportRule;
  readonly dynamic: ImportRule;
}

const NODE: ImportRule = { condition: 'import', default: 'exports' };
const INTEROP: ImportRule = { condition: 'require', default: 'interop' };
const NO_INTEROP: ImportRule = { condition: 'require', default: 'property' };
/** A project that emits ES modules without `"type": "module"` relies on a bundler, and tsc checks its types that way. */
const BUNDLER: ImportRule = { ...INTEROP, condition: 'import' };

/** Follows tsc's choice of a module format for a file. `isInEsPackage` is its `"type": "module"`. */
export function toModuleRules(
  file: string,
  { tsconfig, isInEsPackage }: { readonly tsconfig: Tsconfig; readonly isInEsPackage: boolean },
): ModuleRules {
  const both = (rule: ImportRule) => ({ static: rule, dynamic: rule });
  if (/\.m[jt]s$|\/node_modules\/.*\.js$/.test(file)) return both(NODE);
  const isCts = file.endsWith('.cts');
  const isEsModule = isInEsPackage && !isCts;
  if (tsconfig.kind !== 'found') return both(isEsModule ? NODE : BUNDLER);
  // get-tsconfig has filled in the options that others imply, such as `module` from `target`.
  const format = tsconfig.compilerOptions.module?.toLowerCase() ?? 'commonjs';
  const isNodeFormat = format.startsWith('node');
  const { esModuleInterop = isNodeFormat || format === 'preserve' } = tsconfig.compilerOptions;
  const required = esModuleInterop ? INTEROP : NO_INTEROP;
  if (isNodeFormat) return { static: isEsModule ? NODE : required, dynamic: NODE };
  if (isCts || !/^(es|preserve)/.test(format)) return both(required);
  return both(isEsModule ? NODE : BUNDLER);
}

const esPackages = new Map<string, boolean>();

/** Whether the nearest package.json has `"type": "module"`. */
export function isInEsPackage(path: string): boolean {
  const directory = dirname(path);
  if (directory === path) return false;
  return esPackages.getOrInsertComputed(directory, () => declaresEsModules(directory) ?? isInEsPackage(directory));
}

function declaresEsModules(directory: string): boolean | undefined {
  try {
    // `trim()` removes a byte order mark.
    return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8').trim()).type === 'module';
  } catch {
    return undefined;
  }
}
