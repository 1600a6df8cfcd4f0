import type { TaskRequirements } from '@reeve/tasks';
import { findKeyLimit, type KeyLimits } from '@reeve/tasks';
import type { TaskView } from '../cluster/task-view.ts';

/** The most tasks of a queue that are assigned at the same time, by queue. A queue without an entry has no limit. */
export type QueueLimits = ReadonlyMap<string, number>;

/** What a task counts for: its queue, and the keys that it names. Keys have a colon, queues have none. */
export interface CountedFor {
  readonly queue: string;
  readonly keys: readonly string[];
}

/**
 * How many tasks of each queue and of each key are assigned, or about to be. Counts only while some queue is limited or
 * some task names keys: without these it costs nothing.
 */
export class ConcurrencyCounts {
  #queueLimits: QueueLimits = new Map();
  #keyLimits: KeyLimits = new Map();
  #keys: 'none' | 'named' = 'none';
  readonly #counted = new Map<TaskView, readonly string[]>();
  readonly #loads = new Map<string, number>();
  /** Assigned, in an earlier term perhaps, and of a queue that is not known yet. */
  readonly #unknown = new Set<TaskView>();
  /** Of these, those whose specification is being read. */
  readonly #asked = new Set<TaskView>();
  /** Keys that may have room since they were last asked for. */
  #freed: Set<string> | 'all' = new Set();

  /** Whether some queue is limited, or some task names keys. */
  get isCounting(): boolean {
    return this.#queueLimits.size > 0 || this.#keys === 'named';
  }

  /** Limits queues; `tasks` are all that there are, which is looked at when nothing was counted before. */
  limitQueues(limits: QueueLimits, tasks: Iterable<TaskView>): void {
    const wasCounting = this.isCounting;
    this.#queueLimits = limits;
    if (!this.isCounting) this.#clear();
    else if (!wasCounting) this.#countAll(tasks);
  }

  /** Whether nothing of a queue is assigned: it is paused. */
  isHeld(queue: string): boolean {
    return this.#queueLimits.get(queue) === 0;
  }

  /** Limits keys. */
  limitKeys(limits: KeyLimits): void {
    this.#keyLimits = limits;
    this.#freed = 'all';
  }

  /** A task that names keys was seen: from now on they are counted. */
  keysSeen(tasks: Iterable<TaskView>): void {
    if (this.#keys === 'named') return;
    const wasCounting = this.isCounting;
    this.#keys = 'named';
    if (!wasCounting) this.#countAll(tasks);
  }

  /** A task has changed, or what is planned for it. */
  update(view: TaskView): void {
    if (!this.isCounting) return;
    const isTaken = view.phase === 'assigned' || view.pending?.stage === 'reserved';
    if (!isTaken) return this.#forget(view);
    if (this.#counted.has(view)) return;
    const task = view.pending;
    if (task?.requirements !== undefined) this.#count(view, countedFor(task.requirements, task.keys));
    else if (!this.#asked.has(view)) this.#unknown.add(view);
  }

  /**
   * How many more tasks of each limited queue may be assigned. A task of unknown queue counts in all of them: rather too
   * few for a moment than too many.
   */
  rooms(): ReadonlyMap<string, number> {
    if (this.#queueLimits.size === 0) return noRooms;
    return new Map([...this.#queueLimits].map(([queue, limit]) => [queue, this.#room(queue, limit)] as const));
  }

  /** Whether no task of a queue may be assigned, however few run. */
  isPaused(queue: string): boolean {
    return this.#queueLimits.get(queue) === 0;
  }

  /** How many more tasks with this key may be assigned; infinitely many without a limit. */
  roomOfKey(key: string): number {
    const limit = findKeyLimit(key, this.#keyLimits);
    return limit === undefined ? Number.POSITIVE_INFINITY : this.#room(key, limit);
  }

  /** Keys that may have room again since the last call; `all` when that is not known one by one. */
  takeFreed(): ReadonlySet<string> | 'all' {
    const freed = this.#freed;
    if (freed === 'all' || freed.size > 0) this.#freed = new Set();
    return freed;
  }

  /** All that wait for a key are looked at again. */
  freeAll(): void {
    this.#freed = 'all';
  }

  /** A task that had this key waits for another one: its place may be taken. */
  free(key: string): void {
    if (this.#freed !== 'all') this.#freed.add(key);
  }

  /** Tasks whose queue must be found out, to be told by `learned`. */
  takeUnknown(countMax: number): readonly TaskView[] {
    const taken = [...this.#unknown].slice(0, countMax);
    for (const view of taken) {
      this.#unknown.delete(view);
      this.#asked.add(view);
    }
    return taken;
  }

  /** What was found out, as `update` will see it; of a task that nobody can read, nothing. */
  learned(view: TaskView): void {
    if (!this.#asked.delete(view)) return;
    const isUnreadable = view.pending?.requirements === undefined && view.phase === 'assigned';
    if (isUnreadable) this.#counted.set(view, []);
    else this.update(view);
    if (this.#unknowns === 0) this.#freed = 'all';
  }

  get #unknowns(): number {
    return this.#unknown.size + this.#asked.size;
  }

  #room(name: string, limit: number): number {
    return Math.max(0, limit - (this.#loads.get(name) ?? 0) - this.#unknowns);
  }

  #countAll(tasks: Iterable<TaskView>): void {
    for (const view of tasks) this.update(view);
  }

  #count(view: TaskView, { queue, keys }: CountedFor): void {
    this.#unknown.delete(view);
    const names = keys.length === 0 ? [queue] : [queue, ...keys];
    this.#counted.set(view, names);
    for (const name of names) this.#loads.set(name, (this.#loads.get(name) ?? 0) + 1);
  }

  #forget(view: TaskView): void {
    const wasUnknown = this.#unknown.delete(view) || this.#asked.delete(view);
    if (wasUnknown && this.#unknowns === 0) this.#freed = 'all';
    const names = this.#counted.get(view);
    if (names === undefined) return;
    this.#counted.delete(view);
    for (const name of names) {
      const load = (this.#loads.get(name) ?? 1) - 1;
      if (load === 0) this.#loads.delete(name);
      else this.#loads.set(name, load);
    }
    for (const key of names.slice(1)) this.free(key);
  }

  #clear(): void {
    this.#counted.clear();
    this.#loads.clear();
    this.#unknown.clear();
    this.#asked.clear();
  }
}

/** No queue has this name. */
const NO_QUEUE = '';

/** A workflow takes no place of its queue: its steps, which may be of the same, would wait for it as it does for them. */
function countedFor({ queue, prefetch }: TaskRequirements, keys: readonly string[]): CountedFor {
  return { queue: prefetch === 'no_slot' ? NO_QUEUE : queue, keys };
}

const noRooms: ReadonlyMap<string, number> = new Map();
