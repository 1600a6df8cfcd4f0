import { silent } from '@reeve/base';
import {
  type AttemptRequests,
  type AttemptResult,
  type AttemptSpec,
  HandlerCatalog,
  InProcessExecutor,
  WorkerHooks,
} from '@reeve/execution/pool';
import type { WorkerDefinition } from '@reeve/sdk';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import type { VirtualTask } from './virtual-task.ts';

const GRACE_MS = 2_000;

interface TestExecutorOptions {
  /** Those that the handler can make besides its output. */
  readonly requests?: Partial<AttemptRequests>;
  readonly graceMs?: number | undefined;
  readonly replayHooks?: VirtualTask | undefined;
}

/**
 * Runs one attempt at a time on a worker's executor. It uses no attempt pool, because a pool dispatches with
 * `setImmediate`, which never fires under fake timers.
 */
export class TestExecutor {
  readonly executor: InProcessExecutor;
  /** The output of all attempts. */
  log = '';
  readonly hooks = new WorkerHooks(({ hook, reason }) =>
    process.emitWarning(`${hook} failed: ${reason}`, 'ReeveWarning'),
  );
  #onEnd: (end: AttemptResult) => void = () => {};

  constructor(definition: WorkerDefinition, { requests, graceMs = GRACE_MS, replayHooks }: TestExecutorOptions = {}) {
    const handlers = new Map([...this.hooks.attach(definition)].map(([name, one]) => [name, { ...one, replayHooks }]));
    const output: AttemptRequests['output'] = (_, pieces) => {
      for (const { text } of pieces) this.log += text;
    };
    this.executor = new InProcessExecutor(
      { graceMs, resultBytesMax: VALUE_BYTES_MAX, handlers, logger: silent, detectsStalls: false },
      {
        requests: { output, progress: () => {}, ...requests } as AttemptRequests,
        handlers: new HandlerCatalog(),
        finished: (_, end) => this.#onEnd(end),
        waitChanged: (spec, state) => state === 'resuming' && this.executor.resume(spec),
        slotsChanged: () => {},
        handlersLoaded: () => {},
      },
    );
  }

  run(spec: AttemptSpec): Promise<AttemptResult> {
    return new Promise((resolve) => {
      this.#onEnd = resolve;
      this.executor.tryStart(spec, 1);
    });
  }
}
