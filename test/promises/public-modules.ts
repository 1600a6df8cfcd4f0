import { join } from 'node:path';
// The last TypeScript version with a JavaScript compiler API.
import ts from 'typescript-5';

/** The modules that applications import. */
export const PUBLIC_MODULES = [
  '@reeve/library/ai',
  '@reeve/library/nestjs',
  '@reeve/library/react',
  '@reeve/library/testing',
  '@reeve/library',
  '@reeve/library/handlers',
  '@reeve/sdk-core/http',
  '@reeve/sdk-core/outbox',
  '@reeve/library/relay',
  '@reeve/library/client',
  '@reeve/library/recipes',
  '@reeve/library/configuration',
  '@reeve/library/discovery',
] as const;

/** Compiler options for reading declarations. */
export const typeSettings: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.NodeNext,
  strict: true,
  skipLibCheck: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  types: ['node'],
};

/** Returns the declaration file that `name` resolves to when `importer` imports it. */
function resolveTypes(name: string, importer: string): string {
  const found = ts.resolveModuleName(name, importer, typeSettings, ts.sys, undefined, undefined, ts.ModuleKind.ESNext);
  if (found.resolvedModule === undefined)
    throw new Error(`Cannot resolve ${name} from ${importer}. Run "npm run build".`);
  return found.resolvedModule.resolvedFileName;
}

/** Returns the declaration entry point of a public module in a built checkout. */
export function entryOf(name: string, project: string): string {
  return resolveTypes(name, join(project, 'test/promises/any.ts'));
}
