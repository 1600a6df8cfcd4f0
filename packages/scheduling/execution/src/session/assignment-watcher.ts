import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { backoffMs, codeOf, type Logger, messageOf } from '@reeve/base';
import { setTimeout, sleep } from '@reeve/base/timers';
import type { Coordination, Watch, WatchedEvent, Znode } from '@reeve/client';
import type { AssignedNames, AssignedTask, WorkerStore } from '@reeve/task-store';
import type { Assignment, RecordResult, TaskId } from '@reeve/tasks';
import type { ActiveAssignment } from './active-assignment.ts';

/** Events that arrive while this many reads are in flight join the next read. */
const READS_IN_FLIGHT_MAX = 3;

/** Maximum ids per read. Small replies get through a poor connection. */
const BATCH_MAX = 250;

interface AssignmentEvents {
  /** An assignment exists. It may have been reported before. */
  assigned(task: AssignedTask): void;
  changed(taskId: TaskId, assignment: RecordResult<Assignment>): void;
  gone(taskId: TaskId): void;
}

export interface AssignmentWatcherOptions {
  readonly client: Coordination;
  readonly store: WorkerStore;
  readonly logger: Logger;
  readonly events: AssignmentEvents;
}

/** Watches a worker's assignments, and reads new and changed ones in batches. */
export class AssignmentWatcher {
  readonly #options: AssignmentWatcherOptions;
  readonly #prefix: string;
  readonly #batchPrefix: string;
  #watches: readonly Watch[] = [];
  #new = new Set<TaskId>();
  #changed = new Set<TaskId>();
  /** Batches to read. Each is read once, because only the worker knows which of its tasks are finished. */
  #newBatches = new Set<string>();
  /** With the znode of each unread batch whose event carried it. */
  readonly #knownBatches = new Map<string, Znode | undefined>();
  /** An id is never read twice concurrently: the older reply could revive an assignment that has ended. */
  readonly #reading = new Set<string>();
  /** Deleted during their read, so the reply may be stale. */
  readonly #overtaken = new Set<string>();
  /**
   * Seen while their completion was being written. They are read afterwards, so that the reads do not delay the write.
   */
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

  constructor(options: AssignmentWatcherOptions) {
    this.#options = options;
    this.#prefix = `${options.store.assignmentsPath}/`;
    this.#batchPrefix = `${options.store.batchesPath}/`;
  }

  /** Sets the watches. Call it before registering the worker, so that no event is missed. */
  async open(): Promise<void> {
    const { client, store } = this.#options;
    this.#watches = await Promise.all([
      client.watch(store.assignmentsPath, 'persistent_recursive', (event) => this.#on(event)),
      client.watch(store.batchesPath, 'persistent_recursive', (event) => this.#onBatch(event)),
    ]);
  }

  /**
   * Compares the local assignments with the stored ones, because watches miss events while the client is disconnected.
   * Call it after each reconnect. A listing that is in flight is answered on the new connection, so it covers both
   * calls.
   */
  async reconcile(active: () => Iterable<ActiveAssignment>): Promise<void> {
    if (this.#listing) return;
    this.#listing = true;
    for (let failures = 1; !this.#closed; failures += 1) {
      try {
        const there = await this.#options.store.assignedNames();
        if (!this.#closed) this.#compare(there, active());
        break;
      } catch (error) {
        const waitMs = backoffMs(retryBackoff, failures, Math.random);
        this.#logFailure(error, waitMs);
        await sleep(waitMs);
      }
    }
    this.#listing = false;
  }

  /** Reports the task again once its earlier assignment is `released`, if the new one still exists. */
  defer(task: AssignedTask): void {
    const { taskId, batch } = task;
    if (batch === undefined) this.#deferred.add(taskId);
    else this.#deferredOfBatches.set(taskId, { task, batch });
  }

  /**
   * The worker has completed or handed back an assignment. Its event may have been lost with a connection, so a read in
   * flight is not trusted. The task may already be assigned again, so it is read once more.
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
    if (this.#knownBatches.has(given.batch)) this.#options.events.assigned(given.task);
  }

  /** Resolves when all known assignments have been read. */
  async settled(): Promise<void> {
    if (this.isSettled) return;
    await new Promise<void>((resolve) => this.#onSettled.push(resolve));
  }

  get isSettled(): boolean {
    const left = this.#new.size + this.#changed.size + this.#newBatches.size;
    return this.#closed || (left === 0 && this.#inFlight === 0);
  }

  #notifySettled(): void {
    if (this.isSettled) for (const resolve of this.#onSettled.splice(0)) resolve();
  }

  close(): void {
    this.#closed = true;
    this.#notifySettled();
    clearTimeout(this.#retryTimer);
    for (const watch of this.#watches) watch.close().catch(() => undefined);
  }

  #compare({ taskIds, batches }: AssignedNames, active: Iterable<ActiveAssignment>): void {
    const there = new Set(taskIds);
    const names = new Set(batches);
    for (const name of this.#reading) if (!there.has(name as TaskId) && !names.has(name)) this.#overtaken.add(name);
    for (const { taskId, batch, phase } of active) {
      if (phase !== 'open') {
        if (there.delete(taskId)) this.#deferred.add(taskId);
      } else if (batch !== undefined) {
        if (!there.has(taskId) && !names.has(batch)) this.#options.events.gone(taskId);
      } else if (there.delete(taskId)) this.#changed.add(taskId);
      else this.#options.events.gone(taskId);
    }
    for (const taskId of there) this.#new.add(taskId);
    for (const name of this.#knownBatches.keys()) if (!names.has(name)) this.#forgetBatch(name);
    for (const name of names) this.#addBatch(name);
    this.#schedule();
  }

  #addBatch(name: string, content?: Znode): void {
    if (this.#knownBatches.has(name)) return;
    this.#knownBatches.set(name, content);
    this.#newBatches.add(name);
  }

  #forgetBatch(name: string): void {
    this.#knownBatches.delete(name);
    this.#newBatches.delete(name);
    if (this.#reading.has(name)) this.#overtaken.add(name);
  }

  #onBatch({ type, path, content }: WatchedEvent): void {
    if (this.#closed || !path.startsWith(this.#batchPrefix)) return;
    const name = path.slice(this.#batchPrefix.length);
    if (type === 'deleted') return this.#forgetBatch(name);
    if (type !== 'created') return;
    this.#addBatch(name, content);
    this.#schedule();
  }

  #on(event: WatchedEvent): void {
    if (this.#closed || !event.path.startsWith(this.#prefix)) return;
    const taskId = event.path.slice(this.#prefix.length) as TaskId;
    if (event.type === 'created') {
      const task = event.content && this.#options.store.carried(taskId, event.content);
      if (task !== undefined) return this.#options.events.assigned(task);
      this.#new.add(taskId);
      this.#schedule();
    } else if (event.type === 'deleted') {
      this.#new.delete(taskId);
      this.#changed.delete(taskId);
      if (this.#reading.has(taskId)) this.#overtaken.add(taskId);
      this.#options.events.gone(taskId);
    } else if (event.type === 'data_changed') {
      this.#changed.add(taskId);
      this.#schedule();
    }
  }

  // Reads all events of one turn of the event loop together.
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
    // What was to be read may have been deleted meanwhile.
    this.#notifySettled();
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
    this.#notifySettled();
  }

  async #readNew(taskIds: readonly TaskId[]): Promise<void> {
    const tasks = await this.#options.store.read(taskIds);
    if (this.#closed) return;
    for (const task of tasks) {
      if (task.assignment.kind !== 'missing' && !this.#overtaken.has(task.taskId)) this.#options.events.assigned(task);
    }
  }

  async #readBatch(name: string): Promise<void> {
    const content = this.#knownBatches.get(name);
    // A repeated read must show that the batch still exists.
    if (content !== undefined) this.#knownBatches.set(name, undefined);
    const tasks = await this.#options.store.readBatch(name, { content });
    if (this.#closed || this.#overtaken.has(name)) return;
    for (const task of tasks) this.#options.events.assigned(task);
  }

  async #readChanged(taskIds: readonly TaskId[]): Promise<void> {
    const assignments = await this.#options.store.readAssignments(taskIds);
    if (this.#closed) return;
    for (const [i, taskId] of taskIds.entries()) {
      const assignment = assignments[i];
      if (assignment !== undefined) this.#options.events.changed(taskId, assignment);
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
    this.#options.logger.warn({ event: 'assignments_not_read', ...facts }, 'cannot read the assigned tasks; retrying');
  }
}
