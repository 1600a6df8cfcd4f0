import { sleep } from '@reeve/base/timers';
import type { TaskHandle } from '@reeve/sdk';
// Through '@reeve/sdk', esbuild would initialize this module only when a worker loads it lazily.
import { type DurableContext, durableHandler } from '@reeve/sdk/handlers';
import type { Task } from '../checkers/task.ts';
import type { DurablePayload, StepEvent } from '../history.ts';
import type { Recorder } from '../recorder.ts';
import type { SimProcess } from '../runtime/process.ts';
import { SimulationError } from '../simulation-error.ts';

export interface DurableHandlerOptions {
  readonly process: SimProcess;
  readonly recorder: Recorder;
  /** The tasks whose step `fragile` succeeds. */
  readonly repaired: ReadonlySet<string>;
}

/** The durable handler of a simulated worker. Each step returns its fence, so that a repeated step has another result. */
export function createDurableHandler(options: DurableHandlerOptions) {
  return durableHandler({
    run: (payload: DurablePayload, context) => new DurableRun(options, context).run(payload),
  });
}

class DurableRun {
  readonly #options: DurableHandlerOptions;
  readonly #context: DurableContext;

  constructor(options: DurableHandlerOptions, context: DurableContext) {
    this.#options = options;
    this.#context = context;
  }

  /** Returns the payloads of the signals that it has received. */
  async run(payload: DurablePayload): Promise<readonly unknown[]> {
    try {
      return await this.#work(payload);
    } catch (error) {
      if (this.#context.signal.aborted) await this.#step('clean-up', (signal) => this.#cleanUp(signal));
      throw error;
    }
  }

  async #work({ sleepMs, signals = 0, timeoutMs, width = 0, child = {}, bare, fragile }: DurablePayload) {
    const context = this.#context;
    await this.#step('first', () => sleep(5));
    if (sleepMs) await context.sleep('nap', sleepMs);
    const handles: TaskHandle[] = [];
    for (let part = 0; part < width; part += 1) {
      handles.push(await context.submit('durable', child, { childKey: `child-${part}` }));
    }
    const received: unknown[] = [];
    for (let index = 0; index < signals; index += 1) {
      const name = `wait-${index}`;
      const signal = await context.waitForSignal(name, { signals: ['go'], timeout: timeoutMs });
      received.push(signal?.payload ?? null);
      this.#note({ kind: 'returned', name, value: signal?.payload ?? null });
    }
    await (bare === true ? Promise.all(handles.map((handle) => handle.result())) : context.all(handles));
    if (fragile === true) {
      await this.#step('fragile', () => {
        if (!this.#options.repaired.has(context.tags.root ?? ''))
          throw new SimulationError('handler_failed', 'fragile');
      });
    }
    await this.#step('last', () => {});
    return received;
  }

  /** The end of a parent also cancels its children. Waiting for that first exposes a child that the request has missed. */
  async #cleanUp(signal: AbortSignal): Promise<void> {
    const { unfinished, transient } = this.#options.recorder.ledger;
    const isMissed = ({ id, spec }: Task) =>
      spec.parent === this.#context.taskId && !transient.has(`/reeve/cancels/${id.slice(-2)}/${id}`);
    do await sleep(20, { signal });
    while ([...unfinished].some(isMissed));
  }

  async #step(name: string, work: (signal: AbortSignal) => unknown): Promise<void> {
    const { fence, step } = this.#context;
    const run = async ({ signal }: { readonly signal: AbortSignal }) => {
      this.#note({ kind: 'started', name });
      await work(signal);
      return fence;
    };
    this.#note({ kind: 'returned', name, value: await step(name, run, { retries: 1, backoff: 10 }) });
  }

  #note(event: Pick<StepEvent, 'kind' | 'name' | 'value'>): void {
    const { recorder, process } = this.#options;
    const { taskId, fence } = this.#context;
    recorder.history.steps.push({ ...event, taskId, fence, at: recorder.now() });
    recorder.trace(process.name, `step ${event.name} ${event.kind} ${taskId} fence ${fence}`);
  }
}
