import type { PendingTask } from '../backlog/pending-task.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';

/** Fewer than the unread tasks that postpone the census. */
export const LOADED_PER_SLICE = 1_000;

/** Loads a primary's indexed tasks before they are due. The next slice follows when the last one has been read. */
export class TaskLoader {
  readonly #cluster: ClusterState;
  #slice: (PendingTask | undefined)[] = [];

  constructor(cluster: ClusterState) {
    this.#cluster = cluster;
  }

  /** When `load` has to be called next, unless a read ends earlier. */
  get dueAt(): number {
    const { index } = this.#cluster;
    return this.#isSliceUnread() ? index.dueAt : index.loadAt;
  }

  load(now: number): void {
    const { index } = this.#cluster;
    if (index.loadAt > now) return;
    for (const task of index.takeDue(now)) this.#cluster.load(task);
    if (this.#isSliceUnread()) return;
    this.#slice = index.takeUpcoming(now, LOADED_PER_SLICE).map((task) => this.#cluster.load(task).pending);
  }

  #isSliceUnread(): boolean {
    while (this.#slice.length > 0 && this.#slice.at(-1)?.stage !== 'unread') this.#slice.pop();
    return this.#slice.length > 0;
  }
}
