import type { RecordResult, TaskSpec } from '@reeve/tasks';
import type { ClusterState, ClusterStateListener } from '../cluster/cluster-state.ts';
import type { TaskView } from '../cluster/task-view.ts';
import { PreloadedSpecs, sortByAge } from './preloaded-specs.ts';
import { SpecTrimmer } from './spec-trimmer.ts';

/**
 * Decides which specs a standby reads in advance: those of tasks that have waited unchanged between two ticks. A task that
 * starts sooner costs no read. The state is valid only while the cluster state misses no event.
 */
export class StandbyState implements ClusterStateListener {
  readonly preloaded = new PreloadedSpecs();
  readonly #trimmer = new SpecTrimmer();
  /** The waiting tasks that last changed since the latest tick, and in the interval before it. */
  #young = new Set<TaskView>();
  #aged = new Set<TaskView>();
  /** Read from the end, because the newest tasks will wait longest. Entries are removed lazily. */
  #unread: TaskView[] = [];
  readonly #reading = new Set<TaskView>();
  #changes = 0;

  constructor(cluster: ClusterState) {
    const waiting: TaskView[] = [];
    for (const view of cluster.tasks()) {
      // Frees the state of an earlier term.
      view.pending = undefined;
      if (isWorthReading(view)) waiting.push(view);
    }
    this.#enqueue(waiting);
    cluster.listener = this;
  }

  /** Returns the number of task changes since the last tick. */
  tick(): number {
    if (this.#unread.length > 2 * this.preloaded.missing)
      this.#unread = [...new Set(this.#unread.filter((view) => this.preloaded.isMissing(view)))];
    this.#enqueue([...this.#aged]);
    this.#aged = this.#young;
    this.#young = new Set();
    const changes = this.#changes;
    this.#changes = 0;
    return changes;
  }

  /** Takes the next tasks to read. Call `learn` for each of them before taking more. */
  takeUnread(countMax: number): readonly TaskView[] {
    while (this.#unread.length > 0 && this.#reading.size < countMax) {
      const view = this.#unread.pop() as TaskView;
      if (this.preloaded.isMissing(view)) this.#reading.add(view);
    }
    return [...this.#reading];
  }

  /** Applies a read, unless the task has changed meanwhile. An unreadable task is left to the primary. */
  learn(view: TaskView, spec: RecordResult<TaskSpec>): void {
    if (!this.#reading.delete(view)) return;
    if (spec.kind === 'found') this.preloaded.set(view, this.#trimmer.trim(spec));
    else this.preloaded.delete(view);
  }

  taskChanged(view: TaskView): void {
    this.#changes += 1;
    if (!this.#young.delete(view) && !this.#aged.delete(view)) {
      this.#reading.delete(view);
      this.preloaded.delete(view);
    }
    if (isWorthReading(view)) this.#young.add(view);
  }

  specWritten(view: TaskView): void {
    this.taskChanged(view);
  }

  retryWritten(): void {}
  workerChanged(): void {}
  assignedTwice(): void {}

  #enqueue(views: readonly TaskView[]): void {
    for (const view of sortByAge(views, (view) => view)) {
      this.preloaded.reserve(view);
      this.#unread.push(view);
    }
  }
}

function isWorthReading(view: TaskView): boolean {
  return view.phase === 'waiting' && !view.cancelRequested;
}
