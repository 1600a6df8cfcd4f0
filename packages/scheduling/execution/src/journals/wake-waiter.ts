import { setMaxListeners } from 'node:events';
import type { WaitConditions } from '@reeve/attempts/journal/journal';
import { retryBackoff } from '@reeve/attempts/retry-backoff';
import type { Clock } from '@reeve/base';
import { deferred } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { sleep } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import { readCancellation, SignalStore } from '@reeve/task-store';
import type { Layout, TaskId } from '@reeve/tasks';

/**
 * How often a task that stays on its worker rechecks a step's limits. The primary wakes only suspended tasks for that.
 */
const STEP_RECHECK_MS = 2_000;

export interface WakeWaiterOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly clock: Clock;
  /** Resolves when the child has finished or cannot be awaited, or when `signal` is aborted. */
  readonly awaitChild: (parent: TaskId, child: TaskId, signal: AbortSignal) => Promise<unknown>;
}

/** Waits for the wake conditions of tasks that are still assigned to this worker. */
export class WakeWaiter {
  readonly #options: WakeWaiterOptions;

  constructor(options: WakeWaiterOptions) {
    this.#options = options;
  }

  /** Resolves when one of the conditions holds, or when `abort` is aborted. */
  async wait(taskId: TaskId, conditions: WaitConditions, abort: AbortSignal): Promise<void> {
    const { client, layout, clock, awaitChild } = this.#options;
    const { until, signals = [], answerTo, anyOf = [], allOf = [] } = conditions;
    const done = new AbortController();
    const signal = AbortSignal.any([abort, done.signal]);
    setMaxListeners(0, signal);
    const hasSignal = () => new SignalStore(client, layout).hasPending(taskId, { names: signals, wait: answerTo });
    const awaitAll = async () => {
      for (const child of allOf) if (!signal.aborted) await awaitChild(taskId, child, signal);
    };
    const waits = [
      sleep(until === undefined ? Number.POSITIVE_INFINITY : until - clock.now(), { signal }),
      ...(signals.length === 0 && answerTo === undefined
        ? []
        : [this.#watchUntil(layout.signalsOf(taskId), hasSignal, signal)]),
      ...(conditions.steps === undefined ? [] : [sleep(STEP_RECHECK_MS, { signal })]),
      ...anyOf.map((child) => awaitChild(taskId, child, signal)),
      ...(allOf.length === 0 ? [] : [awaitAll()]),
    ];
    // These reject only when they are aborted.
    await Promise.race(waits).catch(() => {});
    done.abort();
  }

  /** Resolves when the task's cancellation request has `force`. Rejects when `signal` is aborted. */
  waitForForce(taskId: TaskId, signal: AbortSignal): Promise<void> {
    const { client, layout } = this.#options;
    const isForced = async () => (await readCancellation(client, { layout, taskId }))?.force === true;
    return this.#watchUntil(layout.cancel(taskId), isForced, signal);
  }

  /** Evaluates `holds` after every change at or below `path`, and after every reconnect, which may have lost events. */
  async #watchUntil(path: string, holds: () => Promise<boolean>, signal: AbortSignal): Promise<void> {
    const { client } = this.#options;
    const retrying = { backoff: retryBackoff, signal };
    let change = deferred<void>();
    const onChange = () => change.resolve();
    const watch = await retry(() => client.watch(path, 'persistent_recursive', onChange), retrying);
    const stopListening = client.onSession(onChange);
    signal.addEventListener('abort', onChange);
    try {
      while (!(await retry(holds, retrying))) {
        if (!signal.aborted) await change.promise;
        change = deferred<void>();
        signal.throwIfAborted();
      }
    } finally {
      stopListening();
      signal.removeEventListener('abort', onChange);
      watch.close().catch(() => {});
    }
  }
}
