import type { TaskId } from '@reeve/tasks';
import type { ActiveAssignment } from './active-assignment.ts';

interface Gathering {
  readonly size: number;
  readonly seen: Set<TaskId>;
  /** The tasks that still wait for a key or a large value. */
  readonly preparing: Set<ActiveAssignment>;
  readonly ready: Set<ActiveAssignment>;
  lastSeenMs: number;
}

/**
 * Holds the tasks of a bundle until all have arrived, and each can start or has ended. Part of a bundle never runs,
 * because its other tasks might follow and make a second call with the same slot and token.
 */
export class BundleGatherer {
  readonly #gatherings = new Map<string, Gathering>();
  readonly #onGathered: (tasks: readonly ActiveAssignment[]) => void;

  constructor(onGathered: (tasks: readonly ActiveAssignment[]) => void) {
    this.#onGathered = onGathered;
  }

  /** Call for each new assignment. Follow with `ready` or `remove`. */
  add(active: ActiveAssignment): void {
    const { bundle } = active.assignment;
    if (bundle === undefined) return;
    const gathering = this.#gatherings.getOrInsertComputed(bundle.id, () => ({
      size: bundle.size,
      seen: new Set(),
      preparing: new Set(),
      ready: new Set(),
      lastSeenMs: 0,
    }));
    gathering.seen.add(active.taskId);
    gathering.preparing.add(active);
    gathering.lastSeenMs = performance.now();
  }

  ready(active: ActiveAssignment): void {
    const gathering = this.#find(active);
    if (gathering?.preparing.delete(active) !== true) return;
    gathering.ready.add(active);
    this.#passOnIfComplete(active, gathering);
  }

  /** Call when a task has ended or was handed back. */
  remove(active: ActiveAssignment): void {
    const gathering = this.#find(active);
    if (gathering === undefined) return;
    gathering.preparing.delete(active);
    gathering.ready.delete(active);
    this.#passOnIfComplete(active, gathering);
  }

  /** Gives up the bundles that have lacked a task since `sinceMs`, for example because its assignment was refused. */
  takeIncomplete(sinceMs: number): readonly ActiveAssignment[] {
    return this.#take(({ seen, size, lastSeenMs }) => seen.size < size && lastSeenMs <= sinceMs);
  }

  /** Whether other tasks of its bundle have yet to arrive. */
  lacksOthers(active: ActiveAssignment): boolean {
    const gathering = this.#find(active);
    return gathering !== undefined && gathering.seen.size < gathering.size;
  }

  takeBundle(active: ActiveAssignment): readonly ActiveAssignment[] {
    const own = this.#find(active);
    return this.#take((gathering) => gathering === own);
  }

  takeAll(): readonly ActiveAssignment[] {
    return this.#take(() => true);
  }

  #take(isDue: (gathering: Gathering) => boolean): readonly ActiveAssignment[] {
    const due = [...this.#gatherings].filter(([, gathering]) => isDue(gathering));
    for (const [id] of due) this.#gatherings.delete(id);
    return due.flatMap(([, { preparing, ready }]) => [...ready, ...preparing]);
  }

  #find({ assignment: { bundle } }: ActiveAssignment): Gathering | undefined {
    return bundle && this.#gatherings.get(bundle.id);
  }

  #passOnIfComplete({ assignment }: ActiveAssignment, { seen, size, preparing, ready }: Gathering): void {
    if (seen.size < size || preparing.size > 0) return;
    this.#gatherings.delete(assignment.bundle?.id as string);
    if (ready.size > 0) this.#onGathered([...ready]);
  }
}
