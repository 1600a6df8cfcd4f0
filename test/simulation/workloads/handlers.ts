import { sleep } from '@reeve/base/timers';
import type { RunContext } from '@reeve/sdk';
import { durableHandler } from '@reeve/sdk-core/handlers';
import type { Attempt, Payload } from '../history.ts';
import type { Recorder } from '../recorder.ts';
import type { SimProcess } from '../runtime/process.ts';
import { SimulationError } from '../simulation-error.ts';
import { loadCheckout, loadRepair } from './deployment-handlers.ts';

/** The user code of all simulated workers. An outcome names the fence of its attempt, so that checkers can trace it. */
export class Handlers {
  /** Tasks with `hangs` that no longer hang. */
  readonly released = new Set<string>();
  readonly #recorder: Recorder;
  readonly #running = new Map<Attempt, SimProcess>();
  readonly #started = new Set<string>();
  readonly #startListeners = new Map<string, () => void>();

  constructor(recorder: Recorder) {
    this.#recorder = recorder;
  }

  /** The handlers to pass to the worker in `process`. */
  bind(process: SimProcess) {
    return {
      work: (payload: Payload, context: RunContext) => this.#record(process, payload, context),
      checkout: loadCheckout(this.#recorder),
      repair: loadRepair(this.#recorder),
      stages: durableHandler({
        run: async (payload: Payload, { submit }) => {
          for (const part of [0, 1])
            await (await submit('work', { ...payload, part }, { childKey: `${part}` })).result();
        },
      }),
    };
  }

  /** Calls `listener` once the task has started for the first time. */
  onStart(taskId: string, listener: () => void): void {
    if (this.#started.has(taskId)) listener();
    else this.#startListeners.set(taskId, listener);
  }

  processPaused(process: SimProcess): void {
    for (const [attempt, owner] of this.#running) if (owner === process) attempt.wasPaused = true;
  }

  processKilled(process: SimProcess): void {
    for (const [attempt, owner] of this.#running) if (owner === process) this.#end(attempt, 'killed');
  }

  async #record(process: SimProcess, payload: Payload, context: RunContext): Promise<string> {
    const { taskId, fence, saved, signal } = context;
    const restoredFence = saved as number | undefined;
    const attempt: Attempt = { taskId, process: process.name, fence, restoredFence, start: this.#recorder.now() };
    Object.assign(attempt, { gpus: context.devices?.gpu });
    this.#recorder.history.attempts.push(attempt);
    this.#recorder.trace(process.name, `handler started ${taskId} fence ${fence}`);
    this.#running.set(attempt, process);
    this.#started.add(taskId);
    this.#startListeners.get(taskId)?.();
    this.#startListeners.delete(taskId);
    try {
      await Promise.race([this.#work(attempt, payload, context), rejectOnAbort(signal)]);
      this.#end(attempt, 'returned');
      return `fence ${fence}`;
    } catch (error) {
      this.#end(attempt, signal.aborted ? 'aborted' : 'threw');
      throw error;
    }
  }

  async #work(attempt: Attempt, payload: Payload, context: RunContext): Promise<void> {
    const { taskId, fence, signal } = context;
    if (payload.saves === true) {
      await context.save(fence);
      attempt.saved = this.#recorder.now();
    }
    const fails = context.attempt <= (payload.failures ?? 0) || this.#failsInGraph(payload, context);
    if (payload.children !== undefined) await runChildren(payload, context);
    else if (payload.hangs === true && !fails && !this.released.has(taskId)) await rejectOnAbort(signal);
    else if (payload.ms) await sleep(payload.ms, { signal });
    if (fails) throw new SimulationError('handler_failed', `fence ${fence}`);
  }

  #failsInGraph({ node = '', part, failingRuns = 0, failsInRun }: Payload, { shard, taskId }: RunContext): boolean {
    const root = this.#recorder.ledger.tasks.get(node.split('/')[0] as string);
    // A task that is retried by its id, between two runs of its workflow, succeeds.
    const ownRun = this.#recorder.ledger.tasks.get(taskId)?.runs.at(-1);
    if ((ownRun?.start.position ?? 0) > (root?.runs.at(-1)?.end?.position ?? Number.POSITIVE_INFINITY)) return false;
    const run = root?.runs.length;
    return run !== undefined && (run <= failingRuns || run === failsInRun) && (part ?? shard?.index) !== 0;
  }

  #end(attempt: Attempt, outcome: NonNullable<Attempt['outcome']>): void {
    this.#running.delete(attempt);
    Object.assign(attempt, { end: this.#recorder.now(), outcome });
    this.#recorder.trace(attempt.process, `handler ${outcome} ${attempt.taskId} fence ${attempt.fence}`);
  }
}

async function runChildren(
  { children = 0, ms, serialKey, isChain }: Payload,
  { submit, fence }: RunContext,
): Promise<void> {
  const handles = [];
  for (let part = 0; part < children; part += 1) {
    const child = { ms, part, parentFence: fence };
    if (serialKey === undefined) handles.push(await submit('work', child));
    else handles.push(await submit('work', { ...child, order: part }, { keys: [serialKey] }));
    if (isChain) await handles.at(-1)?.finished();
  }
  await Promise.all(handles.map((handle) => handle.finished()));
}

function rejectOnAbort(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    if (signal.aborted) reject(signal.reason);
    else signal.addEventListener('abort', () => reject(signal.reason));
  });
}
