import { createRequire, SourceMap, type SourceMapPayload } from 'node:module';
import { CodedError } from '@reeve/base';
import type { JsxOptions, TransformOptions } from 'oxc-transform';
import type { Tsconfig } from '../../tsconfig.ts';

const require = createRequire(import.meta.url);

/** Part of the cache key. Raise the last number whenever the same source and options give different code. */
export const COMPILER_VERSION = `${(require('oxc-transform/package.json') as { version: string }).version}-1`;

/** The package from which compiled code imports its helpers. It is a dependency of Reeve, not of the project. */
export const HELPERS = '@oxc-project/runtime/';

export class CompileError extends CodedError<{ readonly code: 'module_unloadable' }> {}

/** The targets without class fields, for which tsc assigns them in the constructor. */
const ASSIGNING_TARGET = /^es(3|5|6|201\d|202[01])$/i;

/** Translates the settings that change the code of a file. JSX follows the tsconfig.json of the handler module. */
export function toTransformOptions(ofFile: Tsconfig, ofModule: Tsconfig): TransformOptions {
  const options = ofFile.kind === 'found' ? ofFile.compilerOptions : {};
  const legacy = options.experimentalDecorators === true;
  const assignsFields = !(options.useDefineForClassFields ?? !ASSIGNING_TARGET.test(options.target ?? ''));
  return {
    sourceType: 'module',
    target: 'node26',
    sourcemap: true,
    jsx: toJsxOptions(ofModule),
    assumptions: { setPublicClassFields: assignsFields },
    typescript: {
      onlyRemoveTypeImports: options.verbatimModuleSyntax === true,
      removeClassFieldsWithoutInitializer: assignsFields,
    },
    decorator: {
      legacy,
      ...(!legacy && { lower: true }),
      emitDecoratorMetadata: legacy && options.emitDecoratorMetadata === true,
      strictNullChecks: options.strictNullChecks ?? options.strict ?? false,
    },
  };
}

function toJsxOptions(tsconfig: Tsconfig): JsxOptions {
  const options = tsconfig.kind === 'found' ? tsconfig.compilerOptions : {};
  const { jsx, jsxImportSource = 'react', jsxFactory = 'React.createElement' } = options;
  const { jsxFragmentFactory = 'React.Fragment' } = options;
  if (jsx === 'react') return { runtime: 'classic', pragma: jsxFactory, pragmaFrag: jsxFragmentFactory };
  return { runtime: 'automatic', importSource: jsxImportSource };
}

export interface Compiled {
  readonly code: string;
  readonly sourceMap: SourceMap;
  readonly hasDecorators: boolean;
}

/** Compiles one file to JavaScript, and leaves its imports and exports as they are. @throws CompileError */
export function compile(source: string, file: string, options: TransformOptions): Compiled {
  const { transformSync } = require('oxc-transform') as typeof import('oxc-transform');
  const { code, map, errors, helpersUsed } = transformSync(file, source, options);
  // A warning means that the code would behave differently than after tsc.
  for (const { message, helpMessage, labels } of errors) {
    const lines = Buffer.from(source).toString('utf8', 0, labels[0]?.start).split('\n');
    const place = `${file}:${lines.length}:${(lines.at(-1)?.length ?? 0) + 1}`;
    throw new CompileError({ code: 'module_unloadable' }, `${place}: ${message} ${helpMessage ?? ''}`.trim());
  }
  const hasDecorators = Object.keys(helpersUsed).some((name) => name.startsWith('decorat'));
  return { code, sourceMap: new SourceMap(map as SourceMapPayload), hasDecorators };
}
