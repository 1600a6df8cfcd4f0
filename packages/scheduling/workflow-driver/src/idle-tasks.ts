import type { Journal } from '@reeve/attempts/journal/journal';
import type { Suspender } from '@reeve/durable/engine/suspender';
import type { TaskReport } from '@reeve/sdk-core/in-handler';
import { isSuspended, type TaskId } from '@reeve/tasks';
import type { RetryingRequester } from './retrying-requester.ts';
import type { StepHistory } from './step-history.ts';

/** A task that wakes within this time is about to continue its work. */
const SHORT_SLEEP_MS = 60_000;
const FIRST_CHECK_MS = 500;
const CHECK_MS_MAX = 30_000;

export interface IdleTasksOptions {
  readonly requester: RetryingRequester;
  readonly history: StepHistory;
  readonly journal: Journal;
  readonly suspender: Suspender;
  /**
   * Set if an earlier attempt halted the workflow. Checks then start at the longest interval, because each wake-up of a
   * suspended workflow costs a replay.
   */
  readonly isReplay: boolean;
}

/** Finds the steps of a failed workflow that do nothing but wait, and would delay its undo and clean-up steps for days. */
export class IdleTasks {
  readonly #options: IdleTasksOptions;

  constructor(options: IdleTasksOptions) {
    this.#options = options;
  }

  /** Resolves to true once the task is idle, or to false when `signal` is aborted. The workflow may be suspended meanwhile. */
  async awaitIdle(taskId: TaskId, signal: AbortSignal): Promise<boolean> {
    const { journal, suspender, isReplay } = this.#options;
    for (let ms = isReplay ? CHECK_MS_MAX : FIRST_CHECK_MS; !signal.aborted; ms = Math.min(2 * ms, CHECK_MS_MAX)) {
      if ((await suspender.work(() => this.#classify(taskId, [])).catch(() => 'busy')) === 'idle')
        return !signal.aborted;
      const due = { until: journal.now() + ms };
      if (!signal.aborted) await suspender.wait(due, journal.wait(due, signal));
    }
    return false;
  }

  /** A task is idle if it is suspended, and waits only for signals, a long sleep, or tasks that are idle too. */
  async #classify(taskId: TaskId, waiters: readonly TaskId[]): Promise<'idle' | 'busy' | 'finished'> {
    const { requester, history, journal } = this.#options;
    const task = await history.read(taskId);
    if (task === undefined || task.status !== undefined) return 'finished';
    if (task.kind === 'plain' || waiters.includes(taskId)) return 'busy';
    const report = await requester.request<TaskReport>({ do: 'describe', taskId });
    const { signals, until = Number.POSITIVE_INFINITY, anyOf = [], allOf = [] } = report.retry?.suspended ?? {};
    const wakesSoon = until <= journal.now() + (signals === undefined ? SHORT_SLEEP_MS : 0);
    if (!isSuspended(report) || wakesSoon) return 'busy';
    const line = [...waiters, taskId];
    for (const other of anyOf) if ((await this.#classify(other, line)) !== 'idle') return 'busy';
    let isHeldUp = allOf.length === 0;
    for (const other of allOf) {
      const state = await this.#classify(other, line);
      if (state === 'busy') return state;
      isHeldUp ||= state === 'idle';
    }
    return isHeldUp ? 'idle' : 'busy';
  }
}
