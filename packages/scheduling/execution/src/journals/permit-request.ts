import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { type Clock, codeOf, type Deferred, deferred, type Logger, messageOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import type { PermitEnd, PermitStore } from '@reeve/task-store';
import type { Guard, StepWait, TaskId } from '@reeve/tasks';
import type { Lateness } from '../session/lateness.ts';

export interface PermitRequestOptions {
  readonly taskId: TaskId;
  readonly workerId: string;
  readonly store: PermitStore;
  readonly lateness: Lateness;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Aborted when the session ends, which deletes its permits. */
  readonly sessionOver: AbortSignal;
}

/**
 * The state that the attempt wants for the permit. `left`: the attempt ended while the permit was paused, so the znode
 * stays and keeps the step's place in line until the primary deletes it.
 */
type Goal = 'waiting' | 'paused' | 'released' | 'left';

/** Keeps the znode of one permit in the state that its attempt wants, until the primary has granted it. */
export class PermitRequest {
  readonly wait: StepWait;
  isGranted = false;
  /** Set with the grant if a circuit breaker applies. */
  guard: Guard | undefined;
  readonly #options: PermitRequestOptions;
  readonly #path: string;
  readonly #onGrant: (guard: Guard | undefined) => void;
  #goal: Goal;
  #end: PermitEnd = {};
  #mayExist = false;
  #changed = deferred<void>();
  /** Resolves when the znode is known to be paused, missing or granted. */
  #settled: Deferred<void> | undefined;

  constructor(
    options: PermitRequestOptions,
    request: { path: string; wait: StepWait; goal: 'waiting' | 'paused'; onGrant: (guard: Guard | undefined) => void },
  ) {
    this.#options = options;
    this.#path = request.path;
    this.wait = request.wait;
    this.#goal = request.goal;
    this.#onGrant = request.onGrant;
    const { taskId, logger, sessionOver: signal } = options;
    const onError = (error: unknown, { waitMs }: { readonly waitMs: number }) => {
      const facts = { taskId, step: this.wait.step, code: codeOf(error), reason: messageOf(error), waitMs };
      logger.warn({ event: 'permit_unavailable', ...facts }, 'cannot write the permit of a step; retrying');
    };
    // It rejects only when the session is over.
    retry(() => this.#follow(), { backoff: retryBackoff, signal, onError }).catch(() => {});
  }

  /** Resolves when the permit is granted, or cannot be granted before `resume`. */
  pause(): Promise<void> {
    this.#settled ??= deferred();
    this.#setGoal('paused');
    return this.#settled.promise;
  }

  resume(): void {
    this.#setGoal('waiting');
  }

  release(end: PermitEnd = {}): void {
    this.#end = end;
    const isPaused = this.#goal === 'paused' && this.#settled === undefined && !this.isGranted;
    this.#setGoal(isPaused ? 'left' : 'released');
    this.#settle();
  }

  #setGoal(goal: Goal): void {
    this.#goal = goal;
    this.#onChange();
  }

  readonly #onChange = (): void => this.#changed.resolve();

  #settle(): void {
    this.#settled?.resolve();
    this.#settled = undefined;
  }

  async #follow(): Promise<void> {
    const { store, taskId, sessionOver } = this.#options;
    while (this.#goal === 'waiting' || this.#goal === 'paused') {
      const changed = deferred<void>();
      this.#changed = changed;
      const goal = this.#goal;
      if (!this.isGranted && (await this.#write(goal))) continue;
      if (this.isGranted || this.#goal === goal) this.#settle();
      await changed.promise;
    }
    if (this.#goal === 'released' && this.#mayExist && !sessionOver.aborted)
      await store.delete(taskId, { path: this.#path, ...this.#end });
  }

  /** Makes the next write towards `state`. Returns false if none is needed. */
  async #write(state: 'waiting' | 'paused'): Promise<boolean> {
    const { store, taskId, workerId, lateness, clock } = this.#options;
    const path = this.#path;
    const record = { ...this.wait, workerId, state };
    const found = this.#mayExist ? await store.watch(path, this.#onChange) : undefined;
    if (found === undefined) {
      if (state === 'paused' || this.#goal !== state) return false;
      this.#mayExist = true;
      await store.create(taskId, { path, record });
      return true;
    }
    const { state: stored, startWithinMs } = found.record;
    if (stored === state) return false;
    // A grant that arrives late, for example after a stall, is requested again. Otherwise all delayed steps would start
    // at once.
    const isLate = startWithinMs !== undefined && lateness.isLate({ since: found.at, now: clock.now() }, startWithinMs);
    if (stored !== 'granted' || isLate) {
      await store.update({ path, version: found.version, record });
      return true;
    }
    this.isGranted = true;
    this.guard = found.record.guard;
    this.#onGrant(this.guard);
    return false;
  }
}
