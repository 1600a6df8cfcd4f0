import { createRequire, SourceMap, type SourceMapPayload } from 'node:module';
import { CodedError } from '@reeve/base';
import type TypeScript from 'typescript-5';
import type { Tsconfig } from '../../tsconfig.ts';

/** Part of the cache key. Change it whenever the same source and options give different code. */
export const COMPILER_VERSION = '5.9.3-4';

/** The compiler options that change what the code of one file does. */
export type EmitOptions = Pick<
  TypeScript.CompilerOptions,
  | 'experimentalDecorators'
  | 'emitDecoratorMetadata'
  | 'useDefineForClassFields'
  | 'strictNullChecks'
  | 'verbatimModuleSyntax'
  | 'jsxFactory'
  | 'jsxFragmentFactory'
>;

class CompileError extends CodedError<{ readonly code: 'module_unloadable' }> {}

/** The targets without class fields, for which tsc assigns them in the constructor. */
const ASSIGNING_TARGET = /^es(3|5|6|201\d|202[01])$/i;
/** An `@` that starts neither a scoped package name nor a JSDoc tag. */
const DECORATOR = /(?<!['"\w]|\* )@[\p{ID_Start}$_(]|\baccessor\b/u;
const NAMESPACE = /\bnamespace\s+[\w$.]+\s*\{/;
/** With `verbatimModuleSyntax`, `import { type A } from './a'` still runs that module. */
const INLINE_TYPE_IMPORT = /\bimport\s*\{\s*(type\s|\})/;

export function toEmitOptions(tsconfig: Tsconfig): EmitOptions {
  // Releases up to 1.1 compiled every file like this, so deployments without their tsconfig.json depend on it.
  if (tsconfig.kind !== 'found')
    return { experimentalDecorators: true, emitDecoratorMetadata: true, useDefineForClassFields: true };
  const options = tsconfig.compilerOptions;
  const { experimentalDecorators = false, jsxFactory, jsxFragmentFactory } = options;
  return {
    experimentalDecorators,
    emitDecoratorMetadata: experimentalDecorators && options.emitDecoratorMetadata === true,
    useDefineForClassFields: options.useDefineForClassFields ?? !ASSIGNING_TARGET.test(options.target ?? ''),
    strictNullChecks: options.strictNullChecks ?? options.strict ?? false,
    verbatimModuleSyntax: options.verbatimModuleSyntax ?? false,
    ...(jsxFactory !== undefined && { jsxFactory }),
    ...(jsxFragmentFactory !== undefined && { jsxFragmentFactory }),
  };
}

/** Whether stripping the types may differ from compiling. If not, the runner saves the time to load the compiler. */
export function needsCompiler(source: string, options: EmitOptions): boolean {
  if (NAMESPACE.test(source) || (options.verbatimModuleSyntax === true && INLINE_TYPE_IMPORT.test(source))) return true;
  return /\bclass\b/.test(source) && (options.useDefineForClassFields === false || DECORATOR.test(source));
}

/** Compiles one file to JavaScript, and leaves its imports, exports and JSX as they are. @throws CompileError */
export function compile(
  source: string,
  file: string,
  options: EmitOptions,
): { readonly code: string; readonly sourceMap: SourceMap } {
  const ts = createRequire(import.meta.url)('#typescript') as typeof TypeScript;
  const fail = (message: string, parsed: TypeScript.SourceFile, position: number): never => {
    const { line, character } = parsed.getLineAndCharacterOfPosition(position);
    throw new CompileError({ code: 'module_unloadable' }, `${file}:${line + 1}:${character + 1}: ${message}`);
  };
  // tsc reports this only with its type check, and would drop the decorator here.
  const rejectParameterDecorators = (parsed: TypeScript.SourceFile) => {
    const visit = (node: TypeScript.Node): void => {
      if (ts.isParameter(node) && node.modifiers?.some(ts.isDecorator))
        fail(
          'A parameter decorator requires "experimentalDecorators" in tsconfig.json.',
          parsed,
          node.getStart(parsed),
        );
      ts.forEachChild(node, visit);
    };
    visit(parsed);
    return parsed;
  };
  const {
    outputText,
    sourceMapText = '',
    diagnostics = [],
  } = ts.transpileModule(source, {
    // The real extension could select a module format.
    fileName: file.endsWith('x') ? 'module.tsx' : 'module.ts',
    reportDiagnostics: true,
    transformers: { before: options.experimentalDecorators === true ? [] : [() => rejectParameterDecorators] },
    compilerOptions: {
      ...options,
      target: ts.ScriptTarget.ES2022,
      module: ts.ModuleKind.Preserve,
      jsx: ts.JsxEmit.Preserve,
      sourceMap: true,
    },
  });
  for (const { file: parsed, start = 0, messageText } of diagnostics)
    if (parsed !== undefined) fail(ts.flattenDiagnosticMessageText(messageText, ' '), parsed, start);
  return { code: outputText, sourceMap: new SourceMap(JSON.parse(sourceMapText) as SourceMapPayload) };
}
