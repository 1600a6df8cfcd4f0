import { randomBytes } from 'node:crypto';
import { newTaskId, TASK_ID_RANDOM_BYTES } from '@reeve/tasks';
import type { AttemptResult } from '../attempt/attempt-result.ts';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import { PoolError } from '../pool/pool-error.ts';
import type { WorkerPool } from '../pool/worker-pool.ts';

/** A handler that a worker runs once for itself, before it takes tasks: when it fails, the worker is no good. */
export class SelfCheck {
  readonly #execution: AttemptSpec;
  #settle: ((end: AttemptResult) => void) | undefined;

  constructor(handler: string) {
    this.#execution = {
      taskId: newTaskId(Date.now(), randomBytes(TASK_ID_RANDOM_BYTES)),
      workerId: 'none',
      queue: 'none',
      attempt: 1,
      fence: 0,
      redriven: 0,
      timeoutMs: 0,
      work: { kind: 'handler', handler, payload: null },
      repeat: 'repeatable',
      queuedMs: performance.now(),
    };
  }

  /** Resolves when the handler has returned. @throws PoolError `check_failed` */
  async run(pool: Pick<WorkerPool, 'add'>): Promise<void> {
    const end = await new Promise<AttemptResult>((resolve) => {
      this.#settle = resolve;
      pool.add(this.#execution);
    });
    if (end.kind === 'succeeded') return;
    const { work } = this.#execution;
    const handler = work.kind === 'handler' ? work.handler : '';
    const { message, stack } = end.error;
    throw new PoolError({ code: 'check_failed', handler }, `the check ${handler} failed: ${stack ?? message}`);
  }

  /** Whether that was its own. */
  ended(execution: AttemptSpec, end: AttemptResult): boolean {
    if (execution !== this.#execution) return false;
    this.#settle?.(end);
    return true;
  }
}
