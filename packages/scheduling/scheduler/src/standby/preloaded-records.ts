import { isSerialKey, type RetryRecord, taskIdTime } from '@reeve/tasks';
import type { StoredSpec } from '../backlog/pending-task.ts';
import type { TaskView } from '../cluster/task-view.ts';

/** The number of tasks that a new primary adopts in one pass. Each round trip of an assignment may wait for a pass. */
export const ADOPTED_PER_PASS = 2_000;
/** Tasks that are not due soon are adopted in smaller slices, so that those round trips stay short. */
export const LATER_ADOPTED_PER_PASS = 200;
/** The number of tasks that it adopts out of order, because they may have been submitted during the failover. */
export const NEWEST_ADOPTED = 10_000;
/** Tasks that cannot start within this time are adopted last. */
const DUE_SOON_MS = 60_000;

/** The records of a waiting task, reduced to what scheduling needs. */
export interface WaitingRecords {
  readonly spec: StoredSpec;
  /** Undefined if it is unread, or if a signal that the task waits for may be pending. */
  readonly retry: RetryRecord | undefined;
}

export interface PreloadedTask extends WaitingRecords {
  readonly view: TaskView;
}

const NONE: readonly never[] = [];

/**
 * The records that a master has read before its term. Adding a million tasks to the backlog takes seconds, so a new primary
 * adopts them in slices while it already assigns. Tasks that may start soon come first: the newest of them, and then the rest
 * by age. Tasks that can hold each other back through a key are always adopted together.
 */
export class PreloadedRecords {
  /** Oldest first. Undefined until the spec is read. */
  readonly #specs = new Map<TaskView, StoredSpec | undefined>();
  readonly #retries = new Map<TaskView, RetryRecord>();
  /** The tasks that may hold back others with the same key. Most keys have one task, and a set would triple its memory. */
  readonly #byKey = new Map<string, TaskView | Set<TaskView>>();
  readonly #requestedKeys = new Set<string>();
  #newest: TaskView[] | undefined;
  /** Kept between slices, because a new iterator would have to skip all deleted entries. */
  #oldest: Iterator<TaskView> | undefined;
  #count = 0;

  /** Number of tasks with a spec. */
  get count(): number {
    return this.#count;
  }

  /** Number of reserved places without a spec. */
  get missing(): number {
    return this.#specs.size - this.#count;
  }

  has(view: TaskView): boolean {
    return this.#count > 0 && this.#specs.get(view) !== undefined;
  }

  find(view: TaskView): WaitingRecords | undefined {
    const spec = this.#specs.get(view);
    return spec && { spec, retry: this.#retries.get(view) };
  }

  isMissing(view: TaskView): boolean {
    return this.#specs.has(view) && !this.has(view);
  }

  /** Reserves the next place in the order of adoption. */
  reserve(view: TaskView): void {
    this.#specs.set(view, undefined);
  }

  /** Stores the records of a task for which `has` is false. */
  set(view: TaskView, { spec, retry }: WaitingRecords): void {
    this.#specs.set(view, spec);
    if (retry !== undefined) this.#retries.set(view, retry);
    this.#count += 1;
    for (const key of spec.value.keys ?? NONE) {
      // A task that has run before may keep any of its keys while it waits.
      if (!isSerialKey(key) && !view.retried) continue;
      const others = this.#byKey.get(key);
      if (others instanceof Set) others.add(view);
      else this.#byKey.set(key, others === undefined ? view : new Set([others, view]));
    }
  }

  delete(view: TaskView): void {
    if (this.#specs.size === 0) return;
    const spec = this.#specs.get(view);
    this.#specs.delete(view);
    if (spec === undefined) return;
    this.#retries.delete(view);
    this.#count -= 1;
    for (const key of spec.value.keys ?? NONE) {
      const views = this.#byKey.get(key);
      if (views instanceof Set) views.delete(view);
      if (views instanceof Set ? views.size === 0 : views === view) this.#byKey.delete(key);
    }
  }

  /** Has `takeRequested` return the tasks that may hold back a task with these keys. */
  request(keys: readonly string[]): void {
    for (const key of keys) if (this.#byKey.has(key)) this.#requestedKeys.add(key);
  }

  takeRequested(): readonly PreloadedTask[] {
    if (this.#requestedKeys.size === 0) return NONE;
    const taken: PreloadedTask[] = [];
    this.#moveRequested(taken);
    return sortByAge(taken, ({ view }) => view);
  }

  /** Takes the next slice, oldest first. */
  takeSlice(now: number): readonly PreloadedTask[] {
    if (this.#specs.size === 0) return NONE;
    const soon = now + DUE_SOON_MS;
    this.#newest ??= [...this.#specs.keys()].slice(-NEWEST_ADOPTED).filter((view) => this.#mayStartBy(soon, view));
    const taken: PreloadedTask[] = [];
    while (this.#newest.length > 0 && taken.length < NEWEST_ADOPTED) {
      this.#move(this.#newest.pop() as TaskView, taken);
      this.#moveRequested(taken);
    }
    taken.reverse();
    let countMax = taken.length + ADOPTED_PER_PASS;
    this.#oldest ??= this.#listSoonestFirst(soon);
    while (this.#specs.size > 0 && taken.length < countMax) {
      const view = this.#oldest.next().value as TaskView;
      if (!this.#mayStartBy(soon, view)) countMax = Math.min(countMax, taken.length + LATER_ADOPTED_PER_PASS);
      this.#move(view, taken);
      this.#moveRequested(taken);
    }
    if (this.#specs.size === 0) this.#oldest = undefined;
    return sortByAge(taken, ({ view }) => view);
  }

  /** The caller must remove each task that it gets, or the task is yielded twice. */
  *#listSoonestFirst(soon: number): Iterator<TaskView> {
    for (const view of this.#specs.keys()) if (this.#mayStartBy(soon, view)) yield view;
    yield* this.#specs.keys();
  }

  /** A signal needs no check, because it drops the records of its task. */
  #mayStartBy(time: number, view: TaskView): boolean {
    const retry = this.#retries.get(view);
    const { anyOf, allOf, steps } = retry?.suspended ?? {};
    const { notBefore = 0 } = retry ?? this.#specs.get(view)?.value ?? {};
    return notBefore <= time || (anyOf ?? allOf ?? steps) !== undefined;
  }

  #move(view: TaskView, taken: PreloadedTask[]): void {
    const [spec, retry] = [this.#specs.get(view), this.#retries.get(view)];
    this.delete(view);
    if (spec === undefined) return;
    taken.push({ view, spec, retry });
    this.request(spec.value.keys ?? NONE);
  }

  /** The loop also visits the keys that the moved tasks request. */
  #moveRequested(taken: PreloadedTask[]): void {
    for (const key of this.#requestedKeys) {
      const views = this.#byKey.get(key) ?? new Set();
      for (const view of views instanceof Set ? views : [views]) this.#move(view, taken);
      this.#requestedKeys.delete(key);
    }
  }
}

/** Sorts by submission time, and parses each id only once. */
export function sortByAge<T>(items: readonly T[], viewOf: (item: T) => TaskView): readonly T[] {
  const times = items.map((item) => taskIdTime(viewOf(item).taskId));
  const order = items.map((_, at) => at).sort((a, b) => (times[a] as number) - (times[b] as number));
  return order.map((at) => items[at] as T);
}
