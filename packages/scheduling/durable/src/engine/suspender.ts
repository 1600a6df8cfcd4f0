import type { Journal } from '@reeve/attempts/journal/journal';
import { type Deferred, deferred } from '@reeve/base';
import type { TaskId, WakeConditions } from '@reeve/tasks';
import { AWAITED_TASKS_MAX, type StepWait } from '@reeve/tasks/journal';
import { runThen } from './run-then.ts';

/** How long an attempt stays on its worker when it only waits. A shorter wait is cheaper than a replay. */
const LINGER_MS = 2_000;

/**
 * The extra time per awaited task outside a group. Otherwise awaiting n slow tasks in turn would cause n replays of n
 * reads each.
 */
const LINGER_PER_TASK_MS = 20;

/** One thing that an attempt waits for. */
export interface Wait {
  readonly until?: number | undefined;
  readonly signals?: readonly string[] | undefined;
  readonly taskId?: TaskId;
  /** Set for the backoff of a failed step. */
  readonly retriesStep?: true;
  /** Groups the waits of one `all()`. The attempt needs to wake only when all tasks of a group have ended. */
  readonly group?: object | undefined;
  /** Set for a step that waits for its limits. Most such waits are brief. */
  readonly permit?: 'brief' | 'long';
}

export interface SuspenderOptions {
  readonly journal: Pick<Journal, 'now' | 'wait'>;
  /** When the attempt times out. It suspends before that rather than linger. */
  readonly timeoutAt?: number | undefined;
  /**
   * Whether handler code may be running outside tracked work and waits. If so, even a long sleep does not suspend at
   * once.
   */
  readonly runsUserCode?: boolean;
  /** Frees the attempt's slot while it lingers beside a long wait, until the returned function is called. */
  readonly onIdle?: (() => () => void) | undefined;
  /** Needed for waits with `permit`. See `Permits`. */
  readonly permits?: { pause(): Promise<readonly StepWait[] | undefined>; resume(): void };
  readonly onSuspend: (conditions: WakeConditions) => void;
}

interface Timer {
  readonly at: number;
  readonly controller: AbortController;
}

/** Tracks the work and the waits of an attempt, and decides when to suspend it. */
export class Suspender {
  readonly #options: SuspenderOptions;
  readonly #waits = new Set<Wait>();
  #working = 0;
  #lingerMs = LINGER_MS;
  #changed: Deferred<void> | undefined;
  #suspendAt = 0;
  #timer: Timer | undefined;
  #endIdle: (() => void) | undefined;
  #isHurried = false;
  #isPausing = false;
  #isClosed = false;

  constructor(options: SuspenderOptions) {
    this.#options = options;
  }

  /** How long the handler may be idle, in case its own code is still busy. It leaves time before the attempt's timeout. */
  get idleMs(): number {
    return this.limit(LINGER_MS);
  }

  /** Runs work that a suspension must not interrupt. */
  work<T>(run: () => Promise<T>): Promise<T> {
    this.#working += 1;
    this.#clearTimer();
    return runThen(run, this.#endWork);
  }

  readonly #endWork = (): void => {
    this.#working -= 1;
    this.#onChange();
  };

  /** Awaits `ended`. The attempt may be suspended meanwhile, and then resumes when the wait is over. */
  async wait<T>(wait: Wait, ended: Promise<T>): Promise<T> {
    this.#waits.add(wait);
    if (wait.taskId !== undefined && wait.group === undefined) this.#lingerMs += LINGER_PER_TASK_MS;
    this.#onChange();
    try {
      return await ended;
    } finally {
      this.#waits.delete(wait);
      this.#onChange();
    }
  }

  /** From here on, suspends as soon as there is no work. */
  hurry(): void {
    this.#isHurried = true;
    this.#onChange();
  }

  /** Keeps the attempt on its worker from here on. */
  stay(): void {
    this.#isClosed = true;
    this.#clearTimer();
  }

  /** Rules out a suspension. Resolves when the work in flight has finished. */
  async close(): Promise<void> {
    this.stay();
    while (this.#working > 0) await this.#nextChange();
  }

  #nextChange(): Promise<void> {
    this.#changed ??= deferred();
    return this.#changed.promise;
  }

  get #isOnlyWaiting(): boolean {
    return !this.#isClosed && this.#working === 0 && this.#waits.size > 0;
  }

  #onChange(): void {
    this.#changed?.resolve();
    this.#changed = undefined;
    if (!this.#isOnlyWaiting) return this.#clearTimer();
    const { journal, runsUserCode = false, onIdle } = this.#options;
    const now = journal.now();
    const lingerUntil = this.#isHurried ? now : now + this.limit(this.#lingerMs);
    const mayEnd = this.#mayEndBy(lingerUntil);
    this.#suspendAt = mayEnd || runsUserCode ? lingerUntil : now;
    // A timer that fires too early is set again, which is cheaper than replacing it for each of many children.
    if (this.#timer === undefined || this.#timer.at > this.#suspendAt) this.#setTimer();
    if (!mayEnd) this.#endIdle ??= onIdle?.();
  }

  /** Shortens a wait to half of the time that is left before the attempt's timeout. */
  limit(ms: number): number {
    const { journal, timeoutAt = Number.POSITIVE_INFINITY } = this.#options;
    return Math.min(ms, Math.max(0, Math.floor((timeoutAt - journal.now()) / 2)));
  }

  #mayEndBy(time: number): boolean {
    for (const { until, signals, taskId, permit } of this.#waits) {
      if (permit === 'brief') return true;
      if (signals !== undefined || taskId !== undefined || (until !== undefined && until <= time)) return true;
    }
    return false;
  }

  #clearTimer(): void {
    this.#timer?.controller.abort();
    this.#timer = undefined;
    this.#endIdle?.();
    this.#endIdle = undefined;
  }

  #setTimer(): void {
    this.#timer?.controller.abort();
    const timer = { at: this.#suspendAt, controller: new AbortController() };
    this.#timer = timer;
    void this.#options.journal.wait({ until: timer.at }, timer.controller.signal).then(() => {
      if (this.#timer !== timer || this.#isPausing) return;
      if (this.#suspendAt > timer.at) return this.#setTimer();
      const conditions = toWakeConditions(this.#waits);
      if (conditions === undefined) this.#timer = undefined;
      else if ([...this.#waits].some(({ permit }) => permit !== undefined)) void this.#pauseAndSuspend(conditions);
      else this.#suspend(conditions);
    });
  }

  /**
   * Pauses the steps' permit requests, then suspends. A permit granted to a suspended task would use up its rate limit
   * for nothing.
   */
  async #pauseAndSuspend(conditions: WakeConditions): Promise<void> {
    const { permits } = this.#options;
    const changed = this.#nextChange();
    this.#isPausing = true;
    const steps = await permits?.pause();
    this.#isPausing = false;
    const hasChanged = this.#changed?.promise !== changed;
    if (steps !== undefined && !hasChanged && this.#isOnlyWaiting) return this.#suspend({ ...conditions, steps });
    permits?.resume();
    this.#clearTimer();
    this.#onChange();
  }

  #suspend(conditions: WakeConditions): void {
    this.#timer = undefined;
    this.#isClosed = true;
    this.#options.onSuspend(conditions);
  }
}

/** Returns undefined if there are too many tasks to list. The attempt then stays until enough of them have finished. */
function toWakeConditions(waits: Iterable<Wait>): WakeConditions | undefined {
  let until = Number.POSITIVE_INFINITY;
  const signals = new Set<string>();
  const anyOf = new Set<TaskId>();
  const groups = new Map<object, TaskId[]>();
  let retriesStep = false;
  for (const wait of waits) {
    retriesStep ||= wait.retriesStep === true;
    until = Math.min(until, wait.until ?? until);
    for (const signal of wait.signals ?? []) signals.add(signal);
    if (wait.taskId === undefined) continue;
    if (wait.group === undefined) anyOf.add(wait.taskId);
    else groups.getOrInsert(wait.group, []).push(wait.taskId);
  }
  const [first, ...others] = groups.values();
  // The wake conditions hold only one `allOf` group. For each other group, wake when its last task has finished.
  for (const group of others) anyOf.add(group.at(-1) as TaskId);
  if (anyOf.size > AWAITED_TASKS_MAX) return undefined;
  return {
    ...(Number.isFinite(until) && { until }),
    ...(retriesStep && { retriesStep }),
    ...(signals.size > 0 && { signals: [...signals] }),
    ...(anyOf.size > 0 && { anyOf: [...anyOf] }),
    // Tasks tend to finish in order, so the last ones cause the fewest replays.
    ...(first !== undefined && { allOf: first.slice(-AWAITED_TASKS_MAX) }),
  };
}
