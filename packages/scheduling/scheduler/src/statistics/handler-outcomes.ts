import {
  FAILING_TASKS_MIN,
  FAILURES_KEPT_MS,
  type HandlerFailures,
  type RetryRecord,
  type TaskSpec,
  type TaskStatus,
} from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { Phase, TaskView } from '../cluster/task-view.ts';
import { AttemptWindow, type Failure } from './attempt-window.ts';

/** Any handler name can be submitted. Beyond this number, a failing handler replaces the one that has been well longest. */
const HANDLERS_MAX = 1_000;
/** Bounds the published record and the metrics. */
const LISTED_MAX = 100;
const NAME_LENGTH_MAX = 400;
const COMMAND = '(command)';
/** Stands for the handler of a task that finishes before this primary has read its spec. */
const UNKNOWN = 'other';
/** These end an attempt without a fault of its handler. */
const HARMLESS_CODES: ReadonlySet<string> = new Set(['deferred', 'worker_stopped', 'cancelled']);

/** Follows how the attempts of each handler end, from the events and records that the primary receives anyway. */
export class HandlerOutcomes {
  /** When a worker last finished or suspended a task, or else when the term began. */
  progressAt: number;
  readonly #windows = new Map<string, AttemptWindow>();
  /** The windows that have failures. */
  readonly #troubled = new Map<string, AttemptWindow>();
  /** The handlers of the tasks that have finished in this term, until their outcome is known. */
  readonly #finished = new Map<TaskView, string>();

  constructor(now: number) {
    this.progressAt = now;
  }

  /** Continues from the list of the previous primary. Call it before anything else. */
  restore(all: readonly HandlerFailures[]): void {
    for (const failures of all) {
      const window = AttemptWindow.from(failures);
      this.#windows.set(failures.handler, window);
      this.#troubled.set(failures.handler, window);
    }
  }

  /** Call it while the view still has its pending task. */
  taskChanged(view: TaskView, before: Phase, now: number): void {
    if (before === 'finished') {
      if (!view.finished) this.#finished.delete(view);
    } else if (view.finished) {
      if (before === 'assigned') this.progressAt = now;
      this.#finished.set(view, toHandler(view.pending));
    }
  }

  /** Takes the spec of a task that has finished before the primary read it. */
  learnSpec(view: TaskView, { work }: TaskSpec): void {
    if (this.#finished.get(view) !== UNKNOWN) return;
    this.#finished.set(view, work.kind === 'handler' ? work.handler.slice(0, NAME_LENGTH_MAX) : COMMAND);
  }

  /** Takes the outcome of a finished task. Tasks that finished before this term are ignored. */
  learnStatus(view: TaskView, { outcome, error }: Pick<TaskStatus, 'outcome' | 'error'>, now: number): void {
    const handler = this.#finished.get(view);
    if (handler === undefined) return;
    this.#finished.delete(view);
    if (outcome === 'succeeded') return this.#addSuccess(handler, now);
    if (outcome === 'failed' || outcome === 'lost')
      this.#addFailure(handler, { taskId: view.taskId, kind: outcome, error: error?.code ?? outcome, at: now });
  }

  /** Takes a retry record before the task does. That of an earlier term is ignored. */
  learnRetry(task: PendingTask, retry: RetryRecord, now: number): void {
    if (task.requirements === undefined || task.isInherited || retry.attempts <= task.attempts) return;
    const error = findError(retry, task.attempts);
    if (error !== undefined) {
      const retryAt = retry.suspended?.until ?? retry.notBefore;
      this.#addFailure(toHandler(task), { taskId: task.taskId, kind: 'retried', error, at: now, retryAt });
    } else if (retry.suspended !== undefined) this.progressAt = now;
  }

  /** Lists the handlers with recent failures, worst first. Also forgets the others. */
  list(now: number): readonly HandlerFailures[] {
    const all: HandlerFailures[] = [];
    for (const [handler, window] of this.#troubled) {
      const failures = window.summarize(handler, now);
      if (failures === undefined) this.#troubled.delete(handler);
      else if (now - failures.lastAt <= FAILURES_KEPT_MS) all.push(failures);
      else this.#forget(handler);
    }
    return all.sort((a, b) => rank(b) - rank(a)).slice(0, LISTED_MAX);
  }

  #addSuccess(handler: string, now: number): void {
    const window = this.#windows.get(handler) ?? (this.#windows.size < HANDLERS_MAX ? this.#open(handler) : undefined);
    window?.addSuccess(now);
  }

  #addFailure(handler: string, failure: Failure): void {
    if (!this.#windows.has(handler) && this.#windows.size >= HANDLERS_MAX) {
      const [oldest] = [...this.#windows].reduce((a, b) => (b[1].failedAt < a[1].failedAt ? b : a));
      this.#forget(oldest);
    }
    const window = this.#windows.get(handler) ?? this.#open(handler);
    window.addFailure(failure);
    this.#troubled.set(handler, window);
  }

  #open(handler: string): AttemptWindow {
    const window = new AttemptWindow();
    this.#windows.set(handler, window);
    return window;
  }

  #forget(handler: string): void {
    this.#windows.delete(handler);
    this.#troubled.delete(handler);
  }
}

/** Returns the code of a failure after the first `known` attempts, if the handler may have caused it. */
function findError({ history = [], suspended }: RetryRecord, known: number): string | undefined {
  if (suspended !== undefined) return suspended.retriesStep && 'step_failed';
  const last = history.at(-1);
  if (last === undefined || last.attempt <= known || HARMLESS_CODES.has(last.code)) return undefined;
  // One crash interrupts every task of a worker. Only a repeated one suggests that the handler causes it.
  return last.code === 'worker_lost' && history.at(-2)?.code !== 'worker_lost' ? undefined : last.code;
}

function toHandler(task: PendingTask | undefined): string {
  const requirements = task?.requirements;
  return requirements === undefined ? UNKNOWN : (requirements.handler?.slice(0, NAME_LENGTH_MAX) ?? COMMAND);
}

/** Orders by the share of failed attempts, with the handlers that have only a few failures last. */
function rank({ succeeded, failed, retried, tasks, streak }: HandlerFailures): number {
  const share = (failed + retried) / Math.max(1, succeeded + failed + retried);
  return share + Math.min(FAILING_TASKS_MIN, Math.max(tasks, streak));
}
