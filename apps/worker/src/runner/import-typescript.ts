import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import Module from 'node:module';
import { join } from 'node:path';
import type { JitiOptions, JSXOptions } from 'jiti';
import { findTsconfig, type Tsconfig } from '../tsconfig.ts';

type FoundTsconfig = Extract<Tsconfig, { kind: 'found' }>;

/** Imports a TypeScript or JSX module with the path aliases and JSX settings of its project. */
export async function importTypeScript(module: string): Promise<Record<string, unknown>> {
  // The bundle would hoist a static import of this external package into the start of every runner.
  const { createJiti } = await import('jiti');
  const tsconfig = findTsconfig(module);
  const options: JitiOptions = {
    interopDefault: false,
    jsx: { runtime: 'automatic' },
    ...(tsconfig.kind === 'found' && toJitiOptions(tsconfig)),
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

function toJitiOptions({ directory, compilerOptions }: FoundTsconfig): JitiOptions {
  const { paths, baseUrl } = compilerOptions;
  const aliases = (paths ?? baseUrl) === undefined ? {} : { tsconfigPaths: directory };
  const jsx = customJsx(compilerOptions);
  if (jsx === undefined) return aliases;
  // jiti's cache ignores JSX settings, so each set of them needs its own directory.
  const modules = join(directory, 'node_modules');
  const key = createHash('sha256').update(JSON.stringify(jsx)).digest('hex').slice(0, 8);
  return { ...aliases, jsx, fsCache: existsSync(modules) && join(modules, '.cache', `jiti-${key}`) };
}

/** Returns the JSX settings, unless they amount to React's automatic runtime. */
function customJsx(options: FoundTsconfig['compilerOptions']): JSXOptions | undefined {
  const { jsx, jsxImportSource, jsxFactory = 'React.createElement', jsxFragmentFactory = 'React.Fragment' } = options;
  if (jsx === 'react') return { runtime: 'classic', pragma: jsxFactory, pragmaFrag: jsxFragmentFactory };
  return jsxImportSource === undefined ? undefined : { runtime: 'automatic', importSource: jsxImportSource };
}

/**
 * With `moduleResolution: nodenext`, `./view.js` can name `view.tsx`, but jiti only tries `view.ts`. jiti has no resolver
 * hook and Node.js 20 has no public one, so this extends the CommonJS resolver that jiti calls.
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
