import { unreachable } from '@reeve/base';
import type { WatchedEvent } from '@reeve/client';
import {
  BUCKETS,
  bucketIndexOf,
  bucketOf,
  buckets,
  type Layout,
  type PathKind,
  parseSignalName,
  type TaskId,
} from '@reeve/tasks';
import {
  type CheckedRows,
  DelayIndex,
  type IndexEntry,
  isConfirmed,
  type LoadedTask,
} from '../delay-index/delay-index.ts';
import type { IndexPage } from '../delay-index/index-page.ts';
import { type GivenBatch, OpenBatches } from './open-batches.ts';
import { type Flag, isUnfinished, type Phase, TaskView } from './task-view.ts';
import { WorkerView } from './worker-view.ts';

/** Receives changes synchronously and in order. */
export interface ClusterStateListener {
  taskChanged(view: TaskView, before: Phase): void;
  /** Follows `taskChanged` if the new status is known to be a success without a retention time of its own. */
  taskSucceeded?(view: TaskView): void;
  /** A task has left the delay index, and has a view again. It is not due before `dueAt`. */
  taskLoaded?(view: TaskView, dueAt: number): void;
  /** A task has entered the delay index. Its view is now that of an absent task. */
  taskEvicted?(view: TaskView): void;
  /** The primary has stored a page of the delay index. */
  pageWritten?(page: IndexPage): void;
  /** Follows the other calls for an event that has created or rewritten a task's spec. */
  specStored?(view: TaskView, mzxid: number): void;
  /** A task's spec was rewritten. */
  specWritten?(view: TaskView): void;
  /** A task's retry record was written. */
  retryWritten(view: TaskView): void;
  /** A task's cancellation request was rewritten. */
  cancelWritten?(view: TaskView): void;
  /** A task's spec, retry record or signals may have changed while events were missed. No term spans such a gap. */
  writesMissed?(view: TaskView): void;
  /** A task was sent a signal. */
  signalSent?(view: TaskView, name: string): void;
  /** A worker joined, updated its record (`written`) or left, or its assignment folder changed. */
  workerChanged(view: WorkerView, what: 'joined' | 'written' | 'left' | 'folder'): void;
  /** A worker gained or lost an assignment. */
  loadChanged?(view: WorkerView): void;
  /** A task has two assignments, which violates invariant I3. */
  assignedTwice(view: TaskView, workerId: string): void;
}

/** A bucket of one of `JOURNAL_FOLDERS`. */
export interface JournalFolder {
  readonly kind: keyof typeof JOURNAL_FLAGS;
  readonly bucket: number;
}

/** A folder whose children were listed. */
export type Folder =
  | { readonly kind: 'task' | 'status' | 'retry' | 'cancel' | 'checkpoint'; readonly bucket: number }
  | { readonly kind: 'worker' | 'assignments' }
  | { readonly kind: 'assignment'; readonly workerId: string };

const FLAG_BY_KIND = {
  task: 'hasSpec',
  status: 'finished',
  retry: 'retried',
  cancel: 'cancelRequested',
  checkpoint: 'hasCheckpoint',
} as const;

const JOURNAL_FLAGS = {
  steps: 'hasJournal',
  signals: 'hasSignals',
  streams: 'hasStreams',
  links: 'hasLinks',
  requests: 'hasRequest',
} as const;

const noListener: ClusterStateListener = {
  taskChanged() {},
  retryWritten() {},
  workerChanged() {},
  assignedTwice() {},
};

/**
 * The state that a master derives from znode names alone: the phase of each task, and the live workers. Updated by the
 * events of a recursive watch, and by listings when the watch starts or may have missed events.
 */
export class ClusterState {
  readonly #layout: Layout;
  readonly #buckets: readonly Map<TaskId, TaskView>[] = Array.from({ length: BUCKETS }, () => new Map());
  /** The waiting tasks that have no view, because they are due much later. Any event about one gives it a view again. */
  readonly index: DelayIndex;
  readonly #workers = new Map<string, WorkerView>();
  /** Second assignments by task. Empty while invariant I3 holds. */
  readonly #doubles = new Map<TaskId, Set<string>>();
  /** The tasks assigned through batches. Only a primary tracks these. */
  readonly batches = new OpenBatches();
  /** The state of the primary or the standby. */
  listener: ClusterStateListener = noListener;
  /**
   * The worker whose success marks enclose the current events. They are two writes of its assignment folder in one
   * transaction. The zxid cannot tell that, because events have none before ZooKeeper 3.9.
   */
  #markingWorkerId: string | undefined;

  constructor(layout: Layout, index = new DelayIndex()) {
    this.#layout = layout;
    this.index = index;
  }

  /** Detaches the listener and drops the batches, at the end of a term. */
  ignore(): void {
    this.listener = noListener;
    this.replaceBatches([]);
  }

  /** Sets the open batches at the start of a term. A late reply to an earlier term may have left one. */
  replaceBatches(batches: readonly GivenBatch[]): void {
    for (const batch of [...this.batches.all()]) this.forget(batch);
    for (const batch of batches) this.give(batch);
  }

  /** Records a batch. Its waiting tasks become assigned to its worker. */
  give(given: GivenBatch): void {
    const batch = this.batches.add(given);
    for (const taskId of given.taskIds) {
      const view = this.task(taskId);
      if (view?.phase !== 'waiting' || view.retried) continue;
      this.batches.put(taskId, batch);
      this.#assigned(taskId, given.workerId);
    }
  }

  /** Drops a batch. Its remaining tasks are waiting again. */
  forget(batch: GivenBatch): void {
    for (const taskId of this.batches.remove(batch)) this.#unassigned(taskId, batch.workerId);
  }

  get workers(): ReadonlyMap<string, WorkerView> {
    return this.#workers;
  }

  /** Undefined also for a task in the delay index. */
  task(taskId: TaskId): TaskView | undefined {
    return this.#bucket(taskId)?.get(taskId);
  }

  /** Yields every task with a view, in arbitrary order. */
  *tasks(): Iterable<TaskView> {
    for (const views of this.#buckets) yield* views.values();
  }

  /** Lists the id of every task with a view, which includes all children, in arbitrary order. */
  listTaskIds(): TaskId[] {
    return this.#buckets.flatMap((views) => [...views.keys()]);
  }

  isUnfinished(taskId: TaskId): boolean {
    return isUnfinished(this.task(taskId)) || this.index.has(taskId);
  }

  hasSpec(taskId: TaskId): boolean {
    return this.task(taskId)?.hasSpec ?? this.index.has(taskId);
  }

  /** Replaces a view by a row of the delay index, if the task qualifies. `entry` must be current. Returns whether it did. */
  evict(view: TaskView, entry: IndexEntry, now: number): boolean {
    if (!view.hasOnlySpec || !this.index.add(entry, now)) return false;
    view.setFlag('hasSpec', 'gone');
    this.#bucket(view.taskId)?.delete(view.taskId);
    this.listener.taskEvicted?.(view);
    return true;
  }

  /** Gives a view to a task that was taken from the delay index. */
  load({ taskId, dueAt }: LoadedTask): TaskView {
    const view = this.#addView(taskId);
    view.setFlag('hasSpec', 'there');
    this.listener.taskLoaded?.(view, dueAt);
    return view;
  }

  /** Applies a page of the delay index before the buckets are listed, which checks its rows. */
  addPage(name: string, page: IndexPage | undefined): void {
    if (page === undefined) this.index.markStored(name, page);
    else this.index.addUnchecked(name, page, this.#buckets);
  }

  /** Applies a page of the delay index while no event is missing. */
  followPage(name: string, page: IndexPage | undefined): void {
    if (page !== undefined) this.listener.pageWritten?.(page);
    this.index.markStored(name, page);
  }

  /** Applies one watch event. */
  apply(
    { type, path, zxid }: Pick<WatchedEvent, 'type' | 'path'> & { readonly zxid?: number },
    parsed: PathKind | undefined = this.#layout.locate(path),
  ): void {
    if (parsed === undefined) return this.#applyToJournal({ type, path });
    const location = this.#withStoredId(parsed);
    switch (type) {
      case 'created':
        // No marked transaction creates a task. So a folder that was written once, by hand, misleads only briefly.
        if (location.kind === 'task') this.#markingWorkerId = undefined;
        this.#created(location);
        if (location.kind === 'task') this.#specStored(location.taskId, zxid);
        if (location.kind === 'retry') this.#written(location);
        if (location.kind === 'status' && this.#markingWorkerId !== undefined) this.#succeeded(location.taskId);
        return this.#endBatched(location);
      case 'deleted':
        return this.#deleted(location);
      case 'data_changed':
        if (location.kind === 'task') this.#specWritten(location.taskId, zxid);
        if (location.kind === 'assignments')
          this.#markingWorkerId = this.#markingWorkerId === location.workerId ? undefined : location.workerId;
        return this.#written(location);
      default:
        return;
    }
  }

  /**
   * Applies a folder listing. Call it as soon as the reply arrives: the client delivers replies and events in server
   * order, so earlier events are older than the listing, and later ones are newer.
   *
   * @param checked the rows of the delay index that were sent with the listing of a bucket of tasks
   */
  list(folder: Folder | JournalFolder, names: readonly string[], checked?: CheckedRows): void {
    // A lost connection may have cut off the second mark. No reply arrives between the events of one transaction.
    this.#markingWorkerId = undefined;
    if (isJournalFolder(folder)) return this.#listJournals(folder, names);
    if (folder.kind === 'task') this.index.keepConfirmed(folder.bucket, checked);
    const present = new Set(names);
    for (const name of this.#known(folder)) {
      // A task may have been loaded since its row was sent.
      if (!present.has(name) && !(checked && isConfirmed(checked, name as TaskId)))
        this.#deleted(toPathKind(folder, name));
    }
    for (const name of names) {
      if (!isInOwnBucket(folder, name)) continue;
      const location = toPathKind(folder, name);
      this.#created(location);
      // The worker may have been registered before, and have rewritten its record unnoticed.
      if (location.kind === 'worker') this.#written(location);
      this.#endBatched(location);
    }
  }

  /**
   * Applies the tasks of a bucket that were created or rewritten while events were missed. Returns how many tasks it now knows
   * there. They include all that exist, so if the bucket has as many, none was deleted.
   */
  listChangedTasks(bucket: number, names: readonly string[]): number {
    this.#markingWorkerId = undefined;
    const own = names.filter((name) => isInOwnBucket({ kind: 'task', bucket }, name));
    for (const name of own) this.#setFlag(name as TaskId, 'hasSpec', 'there');
    this.missedWrites(own);
    return this.#flagged(bucket, 'hasSpec').length + this.index.countBucket(bucket);
  }

  /** Takes the tasks whose spec, retry record or signals may have changed while events were missed. */
  missedWrites(names: readonly string[]): void {
    for (const name of names) {
      const view = this.task(name as TaskId);
      if (view !== undefined) this.listener.writesMissed?.(view);
    }
  }

  /**
   * Swaps in the id string that the maps already hold. The end of an attempt looks its task up several times, which is
   * much faster with the identical string.
   */
  #withStoredId(location: PathKind): PathKind {
    if (location.kind !== 'status' && location.kind !== 'retry') return location;
    return { kind: location.kind, taskId: this.task(location.taskId)?.taskId ?? location.taskId };
  }

  #listJournals({ kind, bucket }: JournalFolder, names: readonly string[]): void {
    const flag = JOURNAL_FLAGS[kind];
    const present = new Set(names);
    for (const name of this.#flagged(bucket, flag)) if (!present.has(name)) this.#setFlag(name as TaskId, flag, 'gone');
    for (const name of names as readonly TaskId[])
      if (buckets[bucket] === bucketOf(name)) this.#setFlag(name, flag, 'there');
  }

  #applyToJournal({ type, path }: Pick<WatchedEvent, 'type' | 'path'>): void {
    const location = type === 'created' || type === 'deleted' ? this.#layout.locateJournal(path) : undefined;
    if (location === undefined) return;
    const { kind, taskId, child } = location;
    if (child === undefined) return this.#setFlag(taskId, JOURNAL_FLAGS[kind], type === 'created' ? 'there' : 'gone');
    const name = kind === 'signals' && type === 'created' ? parseSignalName(child) : undefined;
    const view = this.task(taskId);
    if (name !== undefined && view !== undefined) this.listener.signalSent?.(view, name);
  }

  /** A status or retry record ends a batched attempt, which has no assignment znode to delete. */
  #endBatched(location: PathKind): void {
    if (location.kind !== 'status' && location.kind !== 'retry') return;
    const batch = this.batches.take(location.taskId);
    if (batch !== undefined) this.#unassigned(location.taskId, batch.workerId);
  }

  #known(folder: Folder): readonly string[] {
    switch (folder.kind) {
      case 'worker':
        return [...this.#workers.values()].filter((worker) => worker.alive).map((worker) => worker.workerId);
      case 'assignments':
        return [...this.#workers.values()].filter((worker) => worker.hasFolder).map((worker) => worker.workerId);
      case 'assignment':
        return [...(this.#workers.get(folder.workerId)?.tasks ?? [])];
      case 'task':
      case 'status':
      case 'retry':
      case 'cancel':
      case 'checkpoint':
        return this.#flagged(folder.bucket, FLAG_BY_KIND[folder.kind]);
      default:
        return unreachable(folder);
    }
  }

  #flagged(bucket: number, flag: Flag): readonly string[] {
    const names: string[] = [];
    for (const view of this.#buckets[bucket]?.values() ?? []) if (view[flag]) names.push(view.taskId);
    return names;
  }

  #created(location: PathKind): void {
    switch (location.kind) {
      case 'worker':
        return this.#setWorker(location.workerId, 'alive', 'there');
      case 'assignments':
        return this.#setWorker(location.workerId, 'hasFolder', 'there');
      case 'progress':
        return;
      case 'assignment':
        // If the task was in a batch, it now has its own assignment.
        this.batches.take(location.taskId);
        return this.#assigned(location.taskId, location.workerId);
      case 'task':
      case 'status':
      case 'retry':
      case 'cancel':
      case 'checkpoint':
        return this.#setFlag(location.taskId, FLAG_BY_KIND[location.kind], 'there');
      default:
        return unreachable(location);
    }
  }

  #deleted(location: PathKind): void {
    switch (location.kind) {
      case 'worker':
        return this.#setWorker(location.workerId, 'alive', 'gone');
      case 'assignments':
        return this.#setWorker(location.workerId, 'hasFolder', 'gone');
      case 'progress':
        return;
      case 'assignment':
        return this.#unassigned(location.taskId, location.workerId);
      case 'task':
      case 'status':
      case 'retry':
      case 'cancel':
      case 'checkpoint':
        return this.#setFlag(location.taskId, FLAG_BY_KIND[location.kind], 'gone');
      default:
        return unreachable(location);
    }
  }

  #written(location: PathKind): void {
    if (location.kind === 'worker') {
      const worker = this.#workers.get(location.workerId);
      if (worker?.alive === true) this.listener.workerChanged(worker, 'written');
    }
    if (location.kind === 'retry') {
      const view = this.task(location.taskId);
      if (view?.retried === true) this.listener.retryWritten(view);
    }
    if (location.kind === 'cancel') {
      const view = this.task(location.taskId);
      if (view !== undefined) this.listener.cancelWritten?.(view);
    }
  }

  #specWritten(taskId: TaskId, zxid: number | undefined): void {
    const view = this.#findOrLoad(taskId);
    if (view !== undefined) this.listener.specWritten?.(view);
    this.#specStored(taskId, zxid);
  }

  #specStored(taskId: TaskId, zxid: number | undefined): void {
    const view = this.listener.specStored && this.task(taskId);
    if (view !== undefined && zxid !== undefined) this.listener.specStored?.(view, zxid);
  }

  #succeeded(taskId: TaskId): void {
    const view = this.task(taskId);
    if (view !== undefined && view.workerId === this.#markingWorkerId) this.listener.taskSucceeded?.(view);
  }

  #setFlag(taskId: TaskId, flag: Flag, now: 'there' | 'gone'): void {
    const view = now === 'there' ? this.#ensureView(taskId) : this.#findOrLoad(taskId);
    if (view === undefined || view[flag] === (now === 'there')) return;
    const before = view.phase;
    view.setFlag(flag, now);
    this.#changed(view, before);
  }

  #assigned(taskId: TaskId, workerId: string): void {
    const view = this.#ensureView(taskId);
    if (view === undefined) return;
    const worker = this.#ensureWorker(workerId);
    worker.tasks.add(view.taskId);
    this.listener.loadChanged?.(worker);
    if (view.workerId === workerId) return;
    if (view.workerId !== undefined) return this.#assignedTwice(view, workerId);
    const before = view.phase;
    view.workerId = workerId;
    this.#changed(view, before);
  }

  #assignedTwice(view: TaskView, workerId: string): void {
    const others = this.#doubles.get(view.taskId) ?? new Set();
    this.#doubles.set(view.taskId, others.add(workerId));
    this.listener.assignedTwice(view, workerId);
  }

  #unassigned(taskId: TaskId, workerId: string): void {
    const worker = this.#workers.get(workerId);
    worker?.tasks.delete(taskId);
    if (worker !== undefined) this.listener.loadChanged?.(worker);
    if (worker !== undefined) this.#forgetWorker(worker);
    const view = this.task(taskId);
    if (view?.workerId !== workerId) return this.#removeDouble(taskId, workerId);
    const before = view.phase;
    view.workerId = this.#doubles.get(taskId)?.values().next().value;
    if (view.workerId !== undefined) this.#removeDouble(taskId, view.workerId);
    this.#changed(view, before);
  }

  #removeDouble(taskId: TaskId, workerId: string): void {
    const others = this.#doubles.get(taskId);
    others?.delete(workerId);
    if (others?.size === 0) this.#doubles.delete(taskId);
  }

  #changed(view: TaskView, before: Phase): void {
    if (view.isEmpty) this.#bucket(view.taskId)?.delete(view.taskId);
    this.listener.taskChanged(view, before);
  }

  #setWorker(workerId: string, flag: 'alive' | 'hasFolder', now: 'there' | 'gone'): void {
    const worker = now === 'there' ? this.#ensureWorker(workerId) : this.#workers.get(workerId);
    if (worker === undefined || worker[flag] === (now === 'there')) return;
    worker[flag] = now === 'there';
    this.#forgetWorker(worker);
    if (flag === 'hasFolder') this.listener.workerChanged(worker, 'folder');
    else this.listener.workerChanged(worker, now === 'there' ? 'joined' : 'left');
  }

  #forgetWorker(worker: WorkerView): void {
    if (!worker.alive && !worker.hasFolder && worker.tasks.size === 0) this.#workers.delete(worker.workerId);
  }

  #ensureWorker(workerId: string): WorkerView {
    const known = this.#workers.get(workerId);
    if (known !== undefined) return known;
    const worker = new WorkerView(workerId);
    this.#workers.set(workerId, worker);
    return worker;
  }

  #bucket(taskId: TaskId): Map<TaskId, TaskView> | undefined {
    return this.#buckets[bucketIndexOf(taskId)];
  }

  #ensureView(taskId: TaskId): TaskView | undefined {
    return this.#findOrLoad(taskId) ?? this.#addView(detachString(taskId));
  }

  #addView(taskId: TaskId): TaskView {
    const view = new TaskView(taskId);
    this.#bucket(taskId)?.set(taskId, view);
    return view;
  }

  #findOrLoad(taskId: TaskId): TaskView | undefined {
    const view = this.task(taskId);
    if (view !== undefined) return view;
    const indexed = this.index.take(taskId);
    return indexed && this.load(indexed);
  }
}

/** Copies an id, because V8 keeps the whole path alive for a substring of it. */
function detachString(taskId: TaskId): TaskId {
  return Buffer.from(taskId, 'latin1').latin1Slice() as TaskId;
}

/** Each task belongs in one bucket. A znode in another bucket is ignored. */
function isInOwnBucket(folder: Folder, name: string): boolean {
  return !('bucket' in folder) || buckets[folder.bucket] === bucketOf(name as TaskId);
}

function isJournalFolder(folder: Folder | JournalFolder): folder is JournalFolder {
  return folder.kind in JOURNAL_FLAGS;
}

function toPathKind(folder: Folder, name: string): PathKind {
  switch (folder.kind) {
    case 'worker':
    case 'assignments':
      return { kind: folder.kind, workerId: name };
    case 'assignment':
      return { kind: 'assignment', workerId: folder.workerId, taskId: name as TaskId };
    case 'task':
    case 'status':
    case 'retry':
    case 'cancel':
    case 'checkpoint':
      return { kind: folder.kind, taskId: name as TaskId };
    default:
      return unreachable(folder);
  }
}
