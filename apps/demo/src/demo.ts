import { copyFile, mkdir, rm } from 'node:fs/promises';
import { cpus } from 'node:os';
import { extname, join } from 'node:path';
import { interruptible } from '@reeve/command/processes/interruptible';
import { makeTemporaryDirectory } from '@reeve/worker/temporary-directory';
import { Cluster } from './cluster.ts';
import { type Corpus, findCorpus } from './corpus.ts';
import { hashedBytesPerMs } from './measure.ts';
import { type DemoEvent, type Recovery, Scenario } from './scenario.ts';
import { type Verification, verify } from './verification.ts';

export interface DemoOptions {
  /** Where to find text files. Defaults to Reeve's own installation. */
  readonly directory: string | undefined;
  readonly coordinators: number;
  readonly signal: AbortSignal;
  /** Called once the files have been found. */
  readonly begin: (plan: Plan) => void;
  readonly onEvent: (event: DemoEvent) => void;
}

export interface Plan {
  readonly corpus: Corpus;
  readonly coordinators: number;
  /** Approximate duration of each task. */
  readonly taskMs: number;
}

export interface DemoResult {
  readonly evidence: Verification;
  readonly recovery: Recovery;
  readonly tookMs: number;
}

/** Approximate total CPU time of the tasks per core: long enough for three kills. */
const WORK_MS = 9_000;
const SLOTS = 2;
const PARALLEL_MAX = 8;

/** Runs the demo in a temporary directory, and always cleans up. */
export async function runDemo({ directory, coordinators, signal, begin, onEvent }: DemoOptions): Promise<DemoResult> {
  const startedAt = Date.now();
  const corpus = await findCorpus(directory);
  const taskMs = (WORK_MS * Math.min(cpus().length, PARALLEL_MAX)) / corpus.files.length;
  begin({ corpus, coordinators, taskMs });
  const work = makeTemporaryDirectory('reeve-demo-');
  const cluster = new Cluster({ directory: work, slots: SLOTS, coordinators, stop: signal });
  // Kill the children even if this process exits before the cleanup below.
  const killAll = () => cluster.kill();
  process.once('exit', killAll);
  try {
    const files = await copyFiles(corpus, join(work, 'files'));
    const ledger = join(work, 'ledger.ndjson');
    const hashedBytes = Math.round(hashedBytesPerMs() * taskMs);
    const scenario = Scenario.run({ cluster, coordinators, files, hashedBytes, ledger, signal, onEvent });
    const outcome = await interruptible(scenario, signal);
    const evidence = await verify(outcome, { files, ledger });
    return { evidence, recovery: outcome.recovery, tookMs: Date.now() - startedAt };
  } finally {
    await cluster.end();
    process.off('exit', killAll);
    // Attempts exit shortly after their workers and may still be writing.
    await rm(work, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}

/** Copies the files, so that they cannot change between a task and the verification. */
async function copyFiles({ files }: Corpus, directory: string): Promise<readonly string[]> {
  await mkdir(directory);
  const copies = files.map((file, at) => join(directory, `${String(at).padStart(4, '0')}${extname(file)}`));
  await Promise.all(files.map((file, at) => copyFile(file, copies[at] as string)));
  return copies;
}
