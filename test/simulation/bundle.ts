import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { build, type Plugin } from 'esbuild';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

const ENTRY_POINTS = {
  tasks: 'test/simulation/main.ts',
  coordinator: 'packages/testing/simulator/src/main.ts',
  costs: 'test/simulation/costs/main.ts',
} as const;

/** A simulation runs much code briefly, so V8's defaults spend more CPU time on compiling and collecting than they save. */
export const NODE_FLAGS = [
  '--min-semi-space-size=32',
  '--max-semi-space-size=32',
  '--single-threaded-gc',
  '--no-turbo-inlining',
  '--no-flush-bytecode',
] as const;

export type Simulator = keyof typeof ENTRY_POINTS;

/** Replaces the one occurrence of `find` in the source files of the bundle. Whitespace need not match. */
export interface Patch {
  readonly find: string;
  readonly replace: string;
}

/** The primary works in pages of two tasks, so that it acts on partial knowledge, as it does with a large backlog. */
const SMALL_PAGES: readonly Patch[] = [
  {
    find: 'const READS_IN_FLIGHT = 4; const TASKS_PER_READ = 500;',
    replace: 'const READS_IN_FLIGHT = 2; const TASKS_PER_READ = 2;',
  },
  {
    find: 'const READS_IN_FLIGHT = 4; export interface ConcurrencyGateOptions',
    replace: 'const READS_IN_FLIGHT = 1; export interface ConcurrencyGateOptions',
  },
  { find: 'const TASKS_PER_RUN = 500;', replace: 'const TASKS_PER_RUN = 2;' },
];

/** A new primary may learn late of the waiting tasks that it inherits, or of the running ones, as if many others came first. */
const SLOW_TAKEOVER: readonly Patch[] = [
  {
    find: '#assigns = 0;',
    replace: `#assigns = 0;
      #slowKind = ['waiting', 'waiting', 'running', 'none'][Math.floor(Math.random() * 4)];
      #slowUntil = performance.now() + 150;
      async #readLate(kind, tasks) {
        const delayMs = this.epoch > 1 && kind === this.#slowKind ? this.#slowUntil - performance.now() : 0;
        if (delayMs > 0) await new Promise((resolve) => setTimeout(resolve, delayMs));
        return kind === 'waiting' ? this.#reader.readTasks(tasks) : this.#store.readTasks(tasks);
      }`,
  },
  { find: 'found = await this.#store.readTasks(tasks);', replace: "found = await this.#readLate('running', tasks);" },
  {
    find: '(tasks, await this.#reader.readTasks(tasks))',
    replace: "(tasks, await this.#readLate('waiting', tasks))",
  },
];

/** Tasks with short delays enter the delay index too, so that they meet every feature and fault. */
const EARLY_INDEXING: readonly Patch[] = [
  { find: 'const LOAD_AHEAD_MS = 30_000;', replace: 'const LOAD_AHEAD_MS = 20;' },
  { find: 'indexPageRowsMin: 500,', replace: 'indexPageRowsMin: 1,' },
];

/** Spreads tasks over 4 buckets instead of 256, with pages to match. A short run otherwise spends much of its time on empty folders. */
export const FEW_BUCKETS: readonly Patch[] = [
  { find: 'export const BUCKETS = 256;', replace: 'export const BUCKETS = 4;' },
  { find: 'return taskId.slice(-2);', replace: 'return buckets[Number.parseInt(taskId.slice(-2), 16) % BUCKETS];' },
  { find: '{hash.slice(-2)}/', replace: '{bucketOf(hash)}/' },
  { find: '(hash32(name, 0) & 0xff)', replace: '(hash32(name, 0) & 3)' },
  ...SMALL_PAGES,
  ...SLOW_TAKEOVER,
  ...EARLY_INDEXING,
];

/** Bundles a simulator from source into `outfile`, which must end in `.mjs`. */
export async function bundle(
  outfile: string,
  { simulator = 'tasks', patches = [] }: { readonly simulator?: Simulator; readonly patches?: readonly Patch[] } = {},
): Promise<void> {
  await build({
    absWorkingDir: ROOT,
    entryPoints: [ENTRY_POINTS[simulator]],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    conditions: ['source'],
    alias: { '@reeve/base/uuid': './test/simulation/runtime/uuid.ts' },
    // Loaded lazily, and never in a simulation.
    external: ['jiti'],
    banner: { js: `const require = process.getBuiltinModule('module').createRequire(${JSON.stringify(ROOT)});` },
    plugins: patches.length > 0 ? [patchPlugin(patches)] : [],
    logLevel: 'silent',
  });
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
      bundler.onLoad({ filter: /[\\/](src|workloads)[\\/].*\.ts$/ }, ({ path }) => {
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
            text: `The patch "${find}" matches ${matches} places. Update it in test/simulation.`,
          })),
      }));
    },
  };
}
