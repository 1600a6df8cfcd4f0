import { type Backoff, backoffMs, codeOf, type Logger, messageOf } from '@reeve/base';
import { setTimeout, sleep } from '@reeve/base/timers';
import type { Coordination, Watch, WatchedEvent } from '@reeve/client';
import type { AssignedNames, AssignedTask, WorkerStore } from '@reeve/task-store';
import type { Assignment, RecordResult, TaskId } from '@reeve/tasks';
import type { ActiveAssignment } from './active-assignment.ts';

/** How many reads are under way together; what comes meanwhile goes into the next one. */
const READS_IN_FLIGHT_MAX = 3;

/** The most ids of one read: over a poor connection, small answers get through. */
const BATCH_MAX = 250;

const retryBackoff: Backoff = { baseMs: 50, factor: 2, ceilingMs: 2_000, jitter: 0.5 };

/** What an intake tells. */
interface AssignmentEvents {
  /** An assignment that is there now, perhaps told before. */
  assigned(task: AssignedTask): void;
  /** An assignment whose data has changed. */
  changed(taskId: TaskId, assignment: RecordResult<Assignment>): void;
  /** An assignment that is not there any more. */
  gone(taskId: TaskId): void;
}

/** What an intake is made of. */
export interface AssignmentWatcherOptions {
  readonly client: Coordination;
  readonly store: WorkerStore;
  readonly logger: Logger;
  readonly events: AssignmentEvents;
}

/** Sees a worker's assignments come, change and go, and reads them in batches. */
export class AssignmentWatcher {
  readonly #parts: AssignmentWatcherOptions;
  readonly #prefix: string;
  readonly #batchPrefix: string;
  #watches: readonly Watch[] = [];
  #new = new Set<TaskId>();
  #changed = new Set<TaskId>();
  /** The names of batches to be read: each once, since what is left of it is known here better than there. */
  #newBatches = new Set<string>();
  readonly #knownBatches = new Set<string>();
  /** An id is never read twice at a time: the older answer could bring back an assignment that has ended meanwhile. */
  readonly #reading = new Set<string>();
  /** Deleted while they were read: the answer may be from before. */
  readonly #overtaken = new Set<string>();
  /** Seen while their end was being written, and read after that: before, the reads would stand in its way. */
  readonly #deferred = new Set<TaskId>();
  /** The same for tasks of batches, which are not read again. */
  readonly #deferredOfBatches = new Map<TaskId, { readonly task: AssignedTask; readonly batch: string }>();
  #listing = false;
  #inFlight = 0;
  #failures = 0;
  #scheduled = false;
  #retryTimer: NodeJS.Timeout | undefined;
  #closed = false;
  #onSettled: (() => void)[] = [];

  constructor(parts: AssignmentWatcherOptions) {
    this.#parts = parts;
    this.#prefix = `${parts.store.assignmentsPath}/`;
    this.#batchPrefix = `${parts.store.batchesPath}/`;
  }

  /** Watches; to be called before the worker is registered, so that nothing is missed. */
  async open(): Promise<void> {
    const { client, store } = this.#parts;
    this.#watches = await Promise.all([
      client.watch(store.assignmentsPath, 'persistent_recursive', (event) => this.#on(event)),
      client.watch(store.batchesPath, 'persistent_recursive', (event) => this.#onBatch(event)),
    ]);
  }

  /**
   * Compares what is held with what is there: a watch may have missed something while there was no connection. To be
   * called after each reconnect. A list that is under way will be answered by the new connection: it does for both.
   */
  async reconcile(held: () => Iterable<ActiveAssignment>): Promise<void> {
    if (this.#listing) return;
    this.#listing = true;
    for (let failures = 1; !this.#closed; failures += 1) {
      try {
        const there = await this.#parts.store.assignedNames();
        if (!this.#closed) this.#compare(there, held());
        break;
      } catch (error) {
        const waitMs = backoffMs(retryBackoff, failures, Math.random);
        this.#logFailure(error, waitMs);
        await sleep(waitMs);
      }
    }
    this.#listing = false;
  }

  /** Tells of a task again when its earlier assignment is `released`, if the new one is still there then. */
  defer(task: AssignedTask): void {
    const { taskId, batch } = task;
    if (batch === undefined) this.#deferred.add(taskId);
    else this.#deferredOfBatches.set(taskId, { task, batch });
  }

  /**
   * The worker has ended an assignment, or given it back. The event of that may have been lost with a connection, so an
   * answer that is under way is not believed. The task may be assigned anew already: it is read once more.
   */
  released(taskId: TaskId): void {
    const wasDeferred = this.#deferred.delete(taskId);
    const isBeingRead = this.#reading.has(taskId);
    if (isBeingRead) this.#overtaken.add(taskId);
    if (isBeingRead || wasDeferred) {
      this.#new.add(taskId);
      this.#schedule();
    }
    const given = this.#deferredOfBatches.get(taskId);
    if (given === undefined) return;
    this.#deferredOfBatches.delete(taskId);
    if (this.#knownBatches.has(given.batch)) this.#parts.events.assigned(given.task);
  }

  /** Resolves when all that is known to be there has been read. */
  async settled(): Promise<void> {
    if (this.#isSettled()) return;
    await new Promise<void>((resolve) => this.#onSettled.push(resolve));
  }

  #isSettled(): boolean {
    const left = this.#new.size + this.#changed.size + this.#newBatches.size;
    return this.#closed || (left === 0 && this.#inFlight === 0);
  }

  #tellSettled(): void {
    if (this.#isSettled()) for (const resolve of this.#onSettled.splice(0)) resolve();
  }

  close(): void {
    this.#closed = true;
    this.#tellSettled();
    clearTimeout(this.#retryTimer);
    for (const watch of this.#watches) watch.close().catch(() => undefined);
  }

  #compare({ taskIds, batches }: AssignedNames, held: Iterable<ActiveAssignment>): void {
    const there = new Set(taskIds);
    const names = new Set(batches);
    for (const name of this.#reading) if (!there.has(name as TaskId) && !names.has(name)) this.#overtaken.add(name);
    for (const { taskId, batch, phase } of held) {
      if (phase !== 'open') {
        if (there.delete(taskId)) this.#deferred.add(taskId);
      } else if (batch !== undefined) {
        if (!there.has(taskId) && !names.has(batch)) this.#parts.events.gone(taskId);
      } else if (there.delete(taskId)) this.#changed.add(taskId);
      else this.#parts.events.gone(taskId);
    }
    for (const taskId of there) this.#new.add(taskId);
    for (const name of this.#knownBatches) if (!names.has(name)) this.#forgetBatch(name);
    for (const name of names) this.#addBatch(name);
    this.#schedule();
  }

  #addBatch(name: string): void {
    if (this.#knownBatches.has(name)) return;
    this.#knownBatches.add(name);
    this.#newBatches.add(name);
  }

  #forgetBatch(name: string): void {
    this.#knownBatches.delete(name);
    this.#newBatches.delete(name);
    if (this.#reading.has(name)) this.#overtaken.add(name);
  }

  #onBatch({ type, path }: WatchedEvent): void {
    if (this.#closed || !path.startsWith(this.#batchPrefix)) return;
    const name = path.slice(this.#batchPrefix.length);
    if (type === 'deleted') return this.#forgetBatch(name);
    if (type !== 'created') return;
    this.#addBatch(name);
    this.#schedule();
  }

  #on(event: WatchedEvent): void {
    if (this.#closed || !event.path.startsWith(this.#prefix)) return;
    const taskId = event.path.slice(this.#prefix.length) as TaskId;
    if (event.type === 'created') {
      const task = event.content && this.#parts.store.carried(taskId, event.content);
      if (task !== undefined) return this.#parts.events.assigned(task);
      this.#new.add(taskId);
      this.#schedule();
    } else if (event.type === 'deleted') {
      this.#new.delete(taskId);
      this.#changed.delete(taskId);
      if (this.#reading.has(taskId)) this.#overtaken.add(taskId);
      this.#parts.events.gone(taskId);
    } else if (event.type === 'data_changed') {
      this.#changed.add(taskId);
      this.#schedule();
    }
  }

  // All events of one turn of the event loop are read together.
  #schedule(): void {
    if (this.#scheduled || this.#closed) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#readMore();
    });
  }

  #readMore(): void {
    while (!this.#closed && this.#inFlight < READS_IN_FLIGHT_MAX && this.#retryTimer === undefined) {
      const fresh = this.#take(this.#new);
      if (fresh.length > 0) void this.#read(fresh, this.#new, () => this.#readNew(fresh));
      const changed = this.#take(this.#changed);
      if (changed.length > 0) void this.#read(changed, this.#changed, () => this.#readChanged(changed));
      const [batch] = this.#take(this.#newBatches, 1);
      if (batch !== undefined) void this.#read([batch], this.#newBatches, () => this.#readBatch(batch));
      else if (fresh.length + changed.length === 0) break;
    }
  }

  #take<T extends string>(from: Set<T>, countMax = BATCH_MAX): readonly T[] {
    const taken: T[] = [];
    for (const taskId of from) {
      if (taken.length === countMax) break;
      if (!this.#reading.has(taskId)) taken.push(taskId);
    }
    for (const taskId of taken) {
      from.delete(taskId);
      this.#reading.add(taskId);
    }
    return taken;
  }

  async #read<T extends string>(taskIds: readonly T[], from: Set<T>, read: () => Promise<void>): Promise<void> {
    this.#inFlight += 1;
    try {
      await read();
      this.#failures = 0;
    } catch (error) {
      for (const taskId of taskIds) from.add(taskId);
      this.#retryLater(error);
    }
    for (const taskId of taskIds) {
      this.#reading.delete(taskId);
      this.#overtaken.delete(taskId);
    }
    this.#inFlight -= 1;
    if (this.#new.size + this.#changed.size + this.#newBatches.size > 0) this.#readMore();
    this.#tellSettled();
  }

  async #readNew(taskIds: readonly TaskId[]): Promise<void> {
    const tasks = await this.#parts.store.read(taskIds);
    if (this.#closed) return;
    for (const task of tasks) {
      if (task.assignment.kind !== 'missing' && !this.#overtaken.has(task.taskId)) this.#parts.events.assigned(task);
    }
  }

  async #readBatch(name: string): Promise<void> {
    const tasks = await this.#parts.store.readBatch(name);
    if (this.#closed || this.#overtaken.has(name)) return;
    for (const task of tasks) this.#parts.events.assigned(task);
  }

  async #readChanged(taskIds: readonly TaskId[]): Promise<void> {
    const assignments = await this.#parts.store.readAssignments(taskIds);
    if (this.#closed) return;
    for (const [i, taskId] of taskIds.entries()) {
      const assignment = assignments[i];
      if (assignment !== undefined) this.#parts.events.changed(taskId, assignment);
    }
  }

  #retryLater(error: unknown): void {
    if (this.#closed || this.#retryTimer !== undefined) return;
    this.#failures += 1;
    const waitMs = backoffMs(retryBackoff, this.#failures, Math.random);
    this.#logFailure(error, waitMs);
    this.#retryTimer = setTimeout(() => {
      this.#retryTimer = undefined;
      this.#readMore();
    }, waitMs);
  }

  #logFailure(error: unknown, waitMs: number): void {
    const facts = { code: codeOf(error), reason: messageOf(error), waitMs };
    this.#parts.logger.warn({ event: 'assignments_not_read', ...facts }, 'cannot read the assigned tasks; retrying');
  }
}
