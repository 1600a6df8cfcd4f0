import { setTimeout } from '@reeve/base/timers';
import type { TaskError } from '@reeve/tasks';
import { type AttemptResult, abortError, timeoutError } from '../attempt/attempt-result.ts';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import type { AbortReason } from '../attempt/messages.ts';
import type { PoolEvents, WorkerPool } from '../pool/worker-pool.ts';
import { type Attempts, differenceOf } from './turn-difference.ts';

/** A task that the worker was told of, as its lease keeps it. */
export interface TakenTask {
  readonly taskId: string;
  readonly fence: number;
  readonly batch?: string | undefined;
  /** When it was told, milliseconds since the epoch. */
  readonly at: number;
}

/** Why the worker is to end a task: somebody wants that, its time is up, or it is another worker's. */
export type StopReason = 'cancelled' | 'timed_out' | 'taken';

/** A task that the worker has. */
export interface GivenTask extends TakenTask {
  readonly execution: AttemptSpec;
}

interface Given extends GivenTask {
  /** Its start is being announced. Until then nobody may hear of it; undefined when it is not to start. */
  announcing?: Promise<Given | undefined>;
  /** It was asked to end so. */
  stop?: TaskError;
  timer?: NodeJS.Timeout;
}

/** What a pool of another machine is made of. */
interface RemotePoolParts extends Pick<PoolEvents, 'onEnd' | 'announceStart'> {
  /** What the worker had by the last answer that it has taken: it may be running. */
  readonly taken: readonly TakenTask[];
  /** So long an attempt that was asked to end may take, milliseconds. */
  readonly graceMs: number;
  /** Called when there may be something to tell the worker. */
  readonly onNews: () => void;
}

/** What the worker says of itself in a turn. */
export interface PollRequest {
  readonly running: Attempts;
  readonly taken: Attempts;
  readonly free: number;
}

/**
 * The attempts of a worker that is told of them in its turns. Nothing can be ended there: an attempt that does not heed a
 * stop is over all the same after the grace, and what it still does has only its fence to stop it.
 */
export class RemotePool implements WorkerPool {
  readonly extraSlots = 0;
  readonly #parts: RemotePoolParts;
  readonly #waiting = new Map<string, AttemptSpec>();
  readonly #given = new Map<string, Given>();
  /** Not to be started here: they are about to be taken back. */
  readonly #withheld = new WeakSet<AttemptSpec>();
  /** Of these, what the worker did not want. */
  readonly #returned = new WeakSet<AttemptSpec>();
  #onIdle: (() => void)[] = [];

  constructor(parts: RemotePoolParts) {
    this.#parts = parts;
  }

  add(execution: AttemptSpec): void {
    const { taskId, fence, batch, repeat, start } = execution;
    const isSame = (task: TakenTask) => task.fence === fence || (batch !== undefined && task.batch === batch);
    const known = this.#parts.taken.find((task) => task.taskId === taskId && isSame(task));
    // One that may run only once and was announced may have been told by another console: it is nobody else's any more.
    if (known !== undefined) this.#give(execution, known);
    else if (repeat === 'once' && start !== 'announced') this.#give(execution, { taskId, fence, at: Date.now() });
    else this.#waiting.set(taskId, execution);
    this.#parts.onNews();
  }

  abort(execution: AttemptSpec, reason: AbortReason): void {
    const { taskId } = execution;
    const given = this.#given.get(taskId);
    if (given?.execution === execution) {
      if (reason === 'cancelled') this.#askToStop(given, abortError(reason));
      else this.#forget(given);
    } else if (this.#waiting.get(taskId) === execution) {
      this.#waiting.delete(taskId);
      this.#parts.onEnd(execution, { kind: 'failed', error: abortError(reason), retry: 'policy' });
    }
    this.#changed();
  }

  takeWaiting(queuedMs: number): readonly AttemptSpec[] {
    const isDue = (execution: AttemptSpec) => execution.queuedMs <= queuedMs || this.#returned.has(execution);
    const taken = [...this.#waiting.values()].filter(isDue);
    for (const { taskId } of taken) this.#waiting.delete(taskId);
    this.#changed();
    return taken;
  }

  takeUnstarted(): readonly AttemptSpec[] {
    return this.takeWaiting(Number.POSITIVE_INFINITY);
  }

  /** The worker hears of it by itself: it has no lease any more. */
  async abortAll(): Promise<void> {
    for (const given of [...this.#given.values()]) this.#forget(given);
    this.#waiting.clear();
    this.#changed();
  }

  async idle(): Promise<void> {
    if (this.#given.size + this.#waiting.size === 0) return;
    await new Promise<void>((resolve) => this.#onIdle.push(resolve));
  }

  /** The worker says how many it wants, and keeps its lease itself. */
  resize(): void {}
  renewLease(): void {}

  /** The attempt that the worker means, as long as it is its own. */
  given(taskId: string, fence: number): GivenTask | undefined {
    const given = this.#given.get(taskId);
    return given?.fence === fence ? given : undefined;
  }

  /** Takes the end of an attempt: as it was asked to end, whatever the worker says. */
  end({ taskId }: GivenTask, end: AttemptResult): void {
    const given = this.#given.get(taskId);
    if (given === undefined) return;
    const { stop: error, execution, at: startedAt } = given;
    this.#forget(given);
    this.#parts.onEnd(execution, error === undefined ? end : { kind: 'failed', error, retry: 'policy', startedAt });
    this.#changed();
  }

  /** The worker leaves: what it runs goes to others. What may run only once is left for the primary to judge. */
  returnAll(): void {
    for (const given of [...this.#given.values()]) {
      if (given.execution.repeat === 'repeatable') this.end(given, returnedAt(given.at));
    }
  }

  /** Takes a task back that has not been started: it goes to others. */
  takeBack({ taskId }: GivenTask): void {
    const given = this.#given.get(taskId);
    if (given === undefined) return;
    this.#forget(given);
    this.#withheld.add(given.execution);
    this.#returned.add(given.execution);
    this.#waiting.set(taskId, given.execution);
  }

  /** Why the worker is to end something that it says it runs; undefined when it may go on. */
  reasonToStop(taskId: string, fence: number): StopReason | undefined {
    const given = this.#given.get(taskId);
    if (given?.fence !== fence) return 'taken';
    if (given.stop === undefined) return undefined;
    return given.stop.code === 'timed_out' ? 'timed_out' : 'cancelled';
  }

  /** The tasks that the worker is to be told of now. */
  async take({ running, taken, free }: PollRequest): Promise<readonly GivenTask[]> {
    const given = new Map([...this.#given].map(([taskId, { fence }]) => [taskId, fence]));
    const waiting = [...this.#waiting].filter(([, execution]) => !this.#withheld.has(execution)).map(([id]) => id);
    const { dropped, untold, next } = differenceOf({ said: running, taken, given, waiting, free });
    for (const taskId of dropped) this.#drop(this.#given.get(taskId));
    const tasks = [...untold.map((taskId) => this.#given.get(taskId)), ...next.map((taskId) => this.#begin(taskId))];
    const begun = await Promise.all(tasks.map((task) => task?.announcing ?? task));
    return begun.filter((task) => task !== undefined);
  }

  #begin(taskId: string): Given {
    const execution = this.#waiting.get(taskId) as AttemptSpec;
    this.#waiting.delete(taskId);
    const given = this.#give(execution, { taskId, fence: execution.fence, at: Date.now() });
    if (execution.start === 'announced') given.announcing = this.#announce(given);
    return given;
  }

  async #announce(given: Given): Promise<Given | undefined> {
    const { taskId, execution } = given;
    const answer = await this.#parts.announceStart(execution);
    if (this.#given.get(taskId) !== given) return undefined;
    if (answer === 'announced') return given;
    this.#forget(given);
    this.#withheld.add(execution);
    this.#waiting.set(taskId, execution);
    return undefined;
  }

  #give(execution: AttemptSpec, task: TakenTask): Given {
    const given: Given = { ...task, batch: execution.batch, execution };
    this.#given.set(task.taskId, given);
    const { timeoutMs } = execution;
    if (timeoutMs > 0) {
      const leftMs = Math.max(0, task.at + timeoutMs - Date.now());
      given.timer = setTimeout(() => this.#askToStop(given, timeoutError(timeoutMs)), leftMs);
    }
    return given;
  }

  #askToStop(given: Given, error: TaskError): void {
    if (given.stop !== undefined) return;
    given.stop = error;
    clearTimeout(given.timer);
    const { at: startedAt } = given;
    const giveUp = () => this.end(given, { kind: 'failed', error, retry: 'policy', startedAt });
    given.timer = setTimeout(giveUp, this.#parts.graceMs);
    this.#parts.onNews();
  }

  #drop(given: Given | undefined): void {
    if (given === undefined) return;
    const message = 'the worker has taken the task, and says nothing of it any more';
    this.end(given, {
      kind: 'failed',
      error: { code: 'handler_exited', message },
      retry: 'policy',
      startedAt: given.at,
    });
  }

  #forget(given: Given): void {
    clearTimeout(given.timer);
    this.#given.delete(given.taskId);
  }

  #changed(): void {
    if (this.#given.size + this.#waiting.size === 0) for (const resolve of this.#onIdle.splice(0)) resolve();
    this.#parts.onNews();
  }
}

/** It goes to others, however often that happens. */
export function returnedAt(startedAt: number): AttemptResult {
  const error = { code: 'worker_stopped', message: 'the worker was stopped' };
  return { kind: 'failed', error, retry: 'reassign', startedAt };
}
