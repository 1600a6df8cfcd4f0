import { Heap } from '@reeve/base';
import { goesFirst, type PendingTask } from './pending-task.ts';
import { TimerHeap } from './timer-heap.ts';

/** Precedes the key in `parkedUnder`. No key starts with it, so concurrency limits never release these tasks. */
const MARK = '~';

interface Line {
  readonly key: string;
  readonly mark: string;
  /** Entries are removed lazily, when they reach the top. */
  readonly tasks: Heap<PendingTask>;
  dueAt: number;
}

/**
 * Ready tasks that wait for the rate limit or hold of a key, in start order. Each key has a timer and is not visited
 * before it fires, so waiting keys cost no CPU time.
 */
export class ThrottledTasks {
  readonly #lines = new Map<string, Line>();
  readonly #timers = new TimerHeap<Line>((line, dueAt) => line.dueAt === dueAt);

  /** When the next key must be checked. */
  get dueAt(): number | undefined {
    return this.#timers.dueAt;
  }

  /** Adds a parked task. The caller must make sure that its key has a timer. */
  add(task: PendingTask, key: string): void {
    const line = this.#lines.get(key) ?? {
      key,
      mark: MARK + key,
      tasks: new Heap(goesFirst),
      dueAt: Number.POSITIVE_INFINITY,
    };
    this.#lines.set(key, line);
    task.parkedUnder = line.mark;
    line.tasks.push(task);
  }

  /** Has a key checked no later than `dueAt`, if tasks wait for it. */
  checkBy(key: string, dueAt: number): void {
    const line = this.#lines.get(key);
    if (line === undefined || line.dueAt <= dueAt) return;
    line.dueAt = dueAt;
    this.#timers.push(line, dueAt);
  }

  /** Has all keys checked at once. */
  checkAll(): void {
    for (const key of this.#lines.keys()) this.checkBy(key, 0);
  }

  /** Handles a parked task that stops waiting. The task behind it may cost less. */
  remove({ parkedUnder }: PendingTask): void {
    if (parkedUnder?.startsWith(MARK)) this.checkBy(parkedUnder.slice(MARK.length), 0);
  }

  /** Returns a key whose timer has fired. The caller must set a new timer if tasks remain. */
  takeDue(now: number): string | undefined {
    const line = this.#timers.takeDue(now);
    if (line !== undefined) line.dueAt = Number.POSITIVE_INFINITY;
    return line?.key;
  }

  /** Returns the first task that waits for a key. */
  first(key: string): PendingTask | undefined {
    const line = this.#lines.get(key);
    if (line === undefined) return undefined;
    for (let task = line.tasks.peek(); task !== undefined; task = line.tasks.peek()) {
      if (isWaitingIn(line, task)) return task;
      line.tasks.pop();
    }
    line.dueAt = Number.POSITIVE_INFINITY;
    this.#lines.delete(key);
    return undefined;
  }

  /** Calls `visit` for every waiting task. */
  forEach(visit: (task: PendingTask, key: string) => void): void {
    for (const line of this.#lines.values()) {
      for (const task of line.tasks.items()) if (isWaitingIn(line, task)) visit(task, line.key);
    }
  }
}

function isWaitingIn({ mark }: Line, { stage, parkedUnder }: PendingTask): boolean {
  return stage === 'parked' && parkedUnder === mark;
}
