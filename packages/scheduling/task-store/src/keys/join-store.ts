import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import type { Layout, TaskId } from '@reeve/tasks';
import { addPlainFolders } from '../cluster/initialise.ts';
import { writeMulti } from '../multi-write.ts';
import { readAll } from '../reads/read-records.ts';
import { listMarkedIds, toMarkerFolders } from '../tasks/markers.ts';

const JOINER_PREFIX = '~joined-by-';
/** A task is deleted in one transaction with its markers, so a folder of this size gets no more. */
const MARKERS_MAX = 1_000;

export interface Join {
  /** The holder of the deduplication key. */
  readonly taskId: TaskId;
  /** The task whose submit has joined it. */
  readonly joiner: TaskId;
}

/** Records with a task that another has joined it by its deduplication key, so that it is kept for that task. */
export class JoinStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Idempotent. */
  async record(joins: readonly Join[], options?: RequestOptions): Promise<void> {
    const layout = this.#layout;
    const toPath = ({ taskId, joiner }: Join) => `${layout.signalsOf(taskId)}/${JOINER_PREFIX}${joiner}`;
    const distinct = [...new Map(joins.map((join) => [toPath(join), join])).values()];
    const owners = [...new Set(distinct.map(({ taskId }) => taskId))];
    const folders = owners.map((owner) => layout.signalsOf(owner));
    const stored = await readAll(this.#client, folders, options);
    const sizes = new Map(stored.map((folder, at) => [owners[at], 'stat' in folder ? folder.stat.numChildren : 0]));
    const items = distinct.filter(({ taskId }) => {
      const size = sizes.get(taskId) ?? 0;
      sizes.set(taskId, size + 1);
      return size < MARKERS_MAX;
    });
    if (stored.some(({ ok }) => !ok))
      await addPlainFolders(this.#client, [...new Set(owners.flatMap((owner) => toMarkerFolders(layout, owner)))]);
    const toParts = (join: Join): TransactionPart[] => [
      { op: 'check', path: layout.task(join.taskId) },
      { op: 'create', path: toPath(join), data: null },
    ];
    await writeMulti(this.#client, { items, toParts }, options);
  }

  /** Returns the joiners of each task, newest first. */
  async listJoiners(taskIds: readonly TaskId[]): Promise<ReadonlyMap<TaskId, readonly TaskId[]>> {
    const joiners = await listMarkedIds(
      { client: this.#client, layout: this.#layout },
      { taskIds, prefix: JOINER_PREFIX },
    );
    for (const own of joiners.values()) own.sort().reverse();
    return joiners;
  }
}

/** Takes the markers of a task's joiners, and their folder, out of the deletes of a fresh retry. */
export function keepJoiners(deletes: readonly TransactionPart[], folder: string): readonly TransactionPart[] {
  const others = deletes.filter(({ path }) => !path.startsWith(`${folder}/${JOINER_PREFIX}`));
  return others.length === deletes.length ? deletes : others.filter(({ path }) => path !== folder);
}
