import { randomBytes } from 'node:crypto';
import type { AttemptResult } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { newTaskId, TASK_ID_RANDOM_BYTES } from '@reeve/tasks';
import { PoolError } from '../pool/pool-error.ts';
import type { WorkerPool } from '../pool/worker-pool.ts';

/** Runs a handler once at startup, before the worker accepts tasks. If it fails, the worker does not start. */
export class SelfCheck {
  readonly #spec: AttemptSpec;
  #settle: ((result: AttemptResult) => void) | undefined;

  constructor(handler: string) {
    this.#spec = {
      taskId: newTaskId(Date.now(), randomBytes(TASK_ID_RANDOM_BYTES)),
      workerId: 'none',
      queue: 'none',
      attempt: 1,
      fence: 0,
      run: 0,
      timeoutMs: 0,
      work: { kind: 'handler', handler, payload: null },
      repeat: 'repeatable',
      queuedMs: performance.now(),
    };
  }

  /** @throws PoolError `check_failed` */
  async run(pool: Pick<WorkerPool, 'add'>): Promise<void> {
    const result = await new Promise<AttemptResult>((resolve) => {
      this.#settle = resolve;
      pool.add(this.#spec);
    });
    if (result.kind === 'succeeded') return;
    const { work } = this.#spec;
    const handler = work.kind === 'handler' ? work.handler : '';
    const { message, stack } = result.error;
    throw new PoolError(
      { code: 'check_failed', handler },
      `The startup check "${handler}" failed: ${stack ?? message}`,
    );
  }

  /** Returns whether the result belongs to the check. */
  ended(spec: AttemptSpec, result: AttemptResult): boolean {
    if (spec !== this.#spec) return false;
    this.#settle?.(result);
    return true;
  }
}
