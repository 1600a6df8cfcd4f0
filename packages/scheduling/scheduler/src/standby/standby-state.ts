import { findValue, type RetryRecord, type TaskId } from '@reeve/tasks';
import type { KeptRecords } from '../backlog/kept-records.ts';
import type { TaskRecords } from '../backlog/task-reads.ts';
import type { ClusterState, ClusterStateListener } from '../cluster/cluster-state.ts';
import type { TaskView } from '../cluster/task-view.ts';
import { listCurrentEntries, toIndexEntry } from '../delay-index/delay-index.ts';
import type { IndexPage } from '../delay-index/index-page.ts';
import { PreloadedRecords, sortByAge } from './preloaded-records.ts';
import { SpecTrimmer, trimRetry } from './spec-trimmer.ts';

/** Scanning a million tasks at once would block the master for longer than its session timeout. */
export const SCANNED_PER_SLICE = 5_000;
/** About as many as a standby reads until the next tick. */
const LOADED_PER_TICK = 30_000;

/**
 * Decides which records a standby reads in advance: those of tasks that have waited unchanged between two ticks. A task that
 * starts sooner costs no read. Any change of a task drops its records. A task that is due much later moves into the delay
 * index instead, usually without a read, because the primary's page arrives first.
 */
export class StandbyState implements ClusterStateListener {
  readonly preloaded = new PreloadedRecords();
  readonly #cluster: ClusterState;
  readonly #trimmer = new SpecTrimmer();
  /** The waiting tasks that last changed since the latest tick, and in the interval before it. */
  #young = new Set<TaskView>();
  #aged = new Set<TaskView>();
  /** Read from the end, because the newest tasks will wait longest. Entries are removed lazily. */
  #unread: TaskView[] = [];
  readonly #reading = new Set<TaskView>();
  /** The zxid that last wrote the spec of an unread task, if an event has shown it. */
  readonly #mzxids = new Map<TaskView, number>();
  /** The time of the last `loadUpcoming`. No task is evicted before the first. */
  #now = Infinity;
  #changes = 0;
  /** The scan of the tasks that existed at first, and the tasks that it must skip, because they have changed since. */
  #scan: { readonly steps: Iterator<void>; readonly changed: Set<TaskView> } | undefined;

  /** @param kept the records of the term that has just ended */
  constructor(cluster: ClusterState, kept?: KeptRecords) {
    this.#cluster = cluster;
    const changed = new Set<TaskView>();
    this.#scan = { steps: this.#scanTasks(cluster, { kept, changed }), changed };
    cluster.listener = this;
    this.scan();
  }

  /** Scans the next slice of tasks. Returns whether more are left. */
  scan(): boolean {
    for (let step = 0; step < SCANNED_PER_SLICE && this.#scan !== undefined; step += 1)
      if (this.#scan.steps.next().done) this.#scan = undefined;
    return this.#scan !== undefined;
  }

  *#scanTasks(
    cluster: ClusterState,
    { kept, changed }: { readonly kept: KeptRecords | undefined; readonly changed: ReadonlySet<TaskView> },
  ): Iterator<void> {
    const waiting: TaskView[] = [];
    for (const view of cluster.tasks()) {
      if (isWorthReading(view) && !this.preloaded.has(view)) waiting.push(view);
      else view.pending = undefined;
      yield;
    }
    for (const view of sortByAge(waiting, (view) => view)) {
      const records = kept?.find(view);
      view.pending = undefined;
      if (changed.has(view)) continue;
      if (records === undefined) this.#enqueue(view);
      else this.preloaded.set(view, records);
      yield;
    }
  }

  /** Returns the number of task changes since the last tick. */
  tick(): number {
    if (this.#unread.length > 2 * this.preloaded.missing)
      this.#unread = [...new Set(this.#unread.filter((view) => this.preloaded.isMissing(view)))];
    for (const view of sortByAge([...this.#aged], (view) => view)) this.#enqueue(view);
    this.#aged = this.#young;
    this.#young = new Set();
    const changes = this.#changes;
    this.#changes = 0;
    return changes;
  }

  /** Loads tasks from the delay index that are due soon, so that they are read before they are needed. */
  loadUpcoming(now: number): void {
    this.#now = now;
    for (const task of this.#cluster.index.takeUpcoming(now, LOADED_PER_TICK)) this.#cluster.load(task);
  }

  /** Takes the next tasks to read. Call `learn` for each of them before taking more. */
  takeUnread(countMax: number): readonly TaskView[] {
    while (this.#unread.length > 0 && this.#reading.size < countMax) {
      const view = this.#unread.pop() as TaskView;
      if (this.preloaded.isMissing(view)) this.#reading.add(view);
    }
    return [...this.#reading];
  }

  /** Applies a read, unless the task has changed meanwhile. One without records is taken again, and an unreadable one is left to the primary. */
  learn(view: TaskView, found: TaskRecords): void {
    const { spec } = found;
    if (spec === undefined || !this.#reading.delete(view)) return;
    this.#mzxids.delete(view);
    const entry = spec.kind === 'found' ? toIndexEntry(view.taskId, spec) : undefined;
    if (entry !== undefined && this.#cluster.evict(view, entry, this.#now)) return;
    if (spec.kind === 'found') this.preloaded.set(view, { spec: this.#trimmer.trim(spec), retry: toKeptRetry(found) });
    else this.preloaded.delete(view);
  }

  pageWritten(page: IndexPage): void {
    const cluster = this.#cluster;
    const findMzxid = (taskId: TaskId) => {
      const view = cluster.task(taskId);
      return view && this.#mzxids.get(view);
    };
    for (const entry of listCurrentEntries(page, findMzxid))
      cluster.evict(cluster.task(entry.taskId) as TaskView, entry, this.#now);
  }

  specStored(view: TaskView, mzxid: number): void {
    if (view.hasOnlySpec) this.#mzxids.set(view, mzxid);
  }

  taskLoaded(view: TaskView): void {
    this.#reset(view);
  }

  taskEvicted(view: TaskView): void {
    this.#reset(view);
  }

  taskChanged(view: TaskView): void {
    this.#changes += 1;
    this.#reset(view);
  }

  specWritten(view: TaskView): void {
    this.taskChanged(view);
  }

  retryWritten(view: TaskView): void {
    this.taskChanged(view);
  }

  signalSent(view: TaskView): void {
    this.taskChanged(view);
  }

  writesMissed(view: TaskView): void {
    this.taskChanged(view);
  }

  workerChanged(): void {}
  assignedTwice(): void {}

  #reset(view: TaskView): void {
    this.#scan?.changed.add(view);
    this.#mzxids.delete(view);
    if (!this.#young.delete(view) && !this.#aged.delete(view)) {
      this.#reading.delete(view);
      this.preloaded.delete(view);
    }
    if (isWorthReading(view)) this.#young.add(view);
  }

  #enqueue(view: TaskView): void {
    this.preloaded.reserve(view);
    this.#unread.push(view);
  }
}

function toKeptRetry({ retry, signals = [] }: TaskRecords): RetryRecord | undefined {
  const record = findValue(retry);
  if (record === undefined || record.suspended?.signals?.some((name) => signals.includes(name))) return undefined;
  return trimRetry(record);
}

function isWorthReading(view: TaskView): boolean {
  return view.phase === 'waiting' && !view.cancelRequested;
}
