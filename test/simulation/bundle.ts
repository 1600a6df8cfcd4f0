import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

export const ENTRY_POINTS = {
  tasks: 'test/simulation/main.ts',
  coordinator: 'packages/testing/simulator/src/main.ts',
} as const;

/** Replaces the one occurrence of `find` in the source files of the bundle. Whitespace need not match. */
export interface Patch {
  readonly find: string;
  readonly replace: string;
}

/** Bundles a simulator from source into a temporary file, calls `use` with its path, and deletes it. */
export async function withBundle<T>(
  { entryPoint, patches = [] }: { readonly entryPoint: string; readonly patches?: readonly Patch[] },
  use: (file: string) => T | Promise<T>,
): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'reeve-sim-'));
  const outfile = join(directory, 'simulator.mjs');
  try {
    await build({
      absWorkingDir: ROOT,
      entryPoints: [entryPoint],
      outfile,
      bundle: true,
      platform: 'node',
      format: 'esm',
      target: 'node20',
      conditions: ['source'],
      alias: { uuid: './test/simulation/runtime/uuid.ts' },
      // Loaded lazily, and never in a simulation.
      external: ['jiti', 'ajv'],
      banner: { js: `const require = process.getBuiltinModule('module').createRequire(${JSON.stringify(ROOT)});` },
      plugins: patches.length > 0 ? [patchPlugin(patches)] : [],
      logLevel: 'silent',
    });
    return await use(outfile);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Patches are matched by content, so they survive a file move. The build fails when one does not match exactly once. */
function patchPlugin(patches: readonly Patch[]): Plugin {
  const states = patches.map((patch) => {
    const escaped = patch.find.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
    return { ...patch, pattern: new RegExp(escaped.replace(/\s+/g, '\\s*'), 'g'), matches: 0 };
  });
  return {
    name: 'patch',
    setup(bundler) {
      bundler.onLoad({ filter: /[\\/]src[\\/].*\.ts$/ }, ({ path }) => {
        let contents = readFileSync(path, 'utf8');
        for (const state of states) {
          contents = contents.replace(state.pattern, () => {
            state.matches += 1;
            return state.replace;
          });
        }
        return { contents, loader: 'ts' };
      });
      bundler.onEnd(() => ({
        errors: states
          .filter(({ matches }) => matches !== 1)
          .map(({ find, matches }) => ({
            text: `The patch "${find}" matches ${matches} places. Update test/simulation/reverts.ts.`,
          })),
      }));
    },
  };
}
