import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '@reeve/base';
import type { Client } from '@reeve/client';
import type { Reeve, TaskRequest, TaskStatus } from '@reeve/sdk';
import { Layout, type TaskId } from '@reeve/tasks';
import { describe, type EndedTask } from '../e2e/faults-of.ts';
import { ledgerCommand, readLedgers, witnessedOf } from '../e2e/ledger.ts';

const BATCH_TASKS = 4;
const BATCH_PAUSE_MS = 200;
/** The maximum number of batches in flight, enough for several minutes. */
const BATCHES_MAX = 1_000;
const SHORT_MS_MAX = 150;
/** The duration of the longest tasks, which exceeds a worker's drain timeout. */
const LONG_MS = 8_000;
const FINISH_DEADLINE_MS = 120_000;

/** The part of any build's SDK that the load uses. */
type Submitting = Pick<Reeve, 'submitAll' | 'close'>;

/** A task spec, and whether the task finishes quickly in a healthy cluster. */
interface PlannedTask {
  readonly request: TaskRequest;
  readonly ends: 'soon' | 'later';
}

export interface Finished extends EndedTask, PlannedTask {
  /** When the final status was written, by the leader's clock. */
  readonly finishedMs: number;
}

export interface LoadOptions {
  /** The clients, which submit in turn. */
  readonly programs: readonly Submitting[];
  /** The directory where tasks log their attempts. */
  readonly directory: string;
  readonly random: Random;
}

/** Submits a mix of tasks at a fixed rate, unaware of the upgrade. */
export class Load {
  readonly #options: LoadOptions;
  readonly #submitted: (PlannedTask & { readonly taskId: string })[] = [];
  readonly #refusals: string[] = [];
  readonly #sending: Promise<void>;
  #state: 'running' | 'stopping' = 'running';

  constructor(options: LoadOptions) {
    this.#options = options;
    this.#sending = this.#run();
  }

  /** Stops submitting and waits for all responses. Returns the submission errors, of which there should be none. */
  async stop(): Promise<readonly string[]> {
    this.#state = 'stopping';
    await this.#sending;
    return this.#refusals;
  }

  /** Waits until every task has finished. `faults` lists the tasks whose final status was not written exactly once. */
  async finished(client: Client, reader: Reeve): Promise<{ tasks: readonly Finished[]; faults: readonly string[] }> {
    const { directory } = this.#options;
    const layout = new Layout();
    const faults: string[] = [];
    const ends = this.#submitted.map(async (task) => {
      const status: TaskStatus = await reader.task(task.taskId).finished({ timeoutMs: FINISH_DEADLINE_MS });
      return { ...task, status };
    });
    const ended = await Promise.all(ends);
    // The server of `client` may lag behind that of `reader`.
    await client.sync(layout.root);
    const stats = await Promise.all(ended.map(({ taskId }) => client.exists(layout.status(taskId as TaskId))));
    const ledgers = readLedgers(directory);
    const tasks = ended.map((task, at) => {
      const stat = stats[at];
      const finished = { ...task, witnessed: witnessedOf(ledgers, task.taskId), finishedMs: stat?.ctime ?? 0 };
      if (stat === undefined) faults.push(`its final status is missing: ${describe(finished)}`);
      else if (stat.version !== 0 || stat.mzxid !== stat.czxid)
        faults.push(`its final status was written again: ${describe(finished)}`);
      return finished;
    });
    return { tasks, faults };
  }

  async #run(): Promise<void> {
    const { programs } = this.#options;
    const pending = new Set<Promise<void>>();
    for (let batch = 0; this.#state === 'running'; batch += 1) {
      const program = programs[batch % programs.length] as Submitting;
      const submitting = this.#submit(program, batch).finally(() => pending.delete(submitting));
      pending.add(submitting);
      if (pending.size >= BATCHES_MAX) await Promise.race(pending);
      // This sleep sets the rate of the load.
      await sleep(BATCH_PAUSE_MS);
    }
    await Promise.all(pending);
  }

  async #submit(program: Submitting, batch: number): Promise<void> {
    const asks = Array.from({ length: BATCH_TASKS }, (_, i) => buildTask(batch * BATCH_TASKS + i, this.#options));
    try {
      const handles = await program.submitAll(asks.map(({ request }) => request));
      this.#submitted.push(...handles.map(({ taskId }, i) => ({ taskId, ...(asks[i] as PlannedTask) })));
    } catch (error) {
      this.#refusals.push(`a submit failed: ${error}`);
    }
  }
}

/**
 * Of every 40 tasks, 4 are commands, 6 are at-most-once, 4 are delayed, 4 fail at first, and 1 outlasts a worker's
 * drain.
 */
function buildTask(n: number, { directory, random }: LoadOptions): PlannedTask {
  const ms = Math.round(random() * SHORT_MS_MAX);
  const work = { handler: 'work', payload: { directory, ms } };
  const often = { retries: 10, backoffMs: 50 };
  const once = { repeat: 'once' } as const;
  if (n % 40 === 7) return { request: { ...work, payload: { directory, ms: LONG_MS }, ...often }, ends: 'later' };
  if (n % 10 === 3) return { request: { ...work, payload: { directory, ms, failures: 1 }, ...often }, ends: 'later' };
  if (n % 10 === 1) return { request: { ...work, ...often, delayMs: Math.round(random() * 5_000) }, ends: 'later' };
  if (n % 10 === 5)
    return { request: { ...ledgerCommand({ directory, ms }), ...(n % 20 === 5 ? once : often) }, ends: 'soon' };
  return { request: { ...work, ...(n % 10 === 0 ? once : often) }, ends: 'soon' };
}
