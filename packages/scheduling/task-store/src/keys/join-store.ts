import type { RequestOptions, TransactionPart } from '@reeve/client';
import type { TaskId } from '@reeve/tasks';
import { addPlainFolders } from '../cluster/initialise.ts';
import { writeMulti } from '../multi-write.ts';
import { readAll } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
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

/** Records with tasks that others have joined them by their deduplication keys, so that they are kept for those. Idempotent. */
export async function recordJoins({ client, layout }: Target, joins: readonly Join[], options?: RequestOptions) {
  const toPath = ({ taskId, joiner }: Join) => `${layout.signalsOf(taskId)}/${JOINER_PREFIX}${joiner}`;
  const distinct = [...new Map(joins.map((join) => [toPath(join), join])).values()];
  const owners = [...new Set(distinct.map(({ taskId }) => taskId))];
  const stored = await readAll(client, owners.map(layout.signalsOf), options);
  const sizes = new Map(stored.map((folder, at) => [owners[at], 'stat' in folder ? folder.stat.numChildren : 0]));
  const items = distinct.filter(({ taskId }) => {
    const size = sizes.get(taskId) ?? 0;
    sizes.set(taskId, size + 1);
    return size < MARKERS_MAX;
  });
  if (stored.some(({ ok }) => !ok))
    await addPlainFolders(client, [...new Set(owners.flatMap((owner) => toMarkerFolders(layout, owner)))]);
  const toParts = (join: Join): TransactionPart[] => [
    { op: 'check', path: layout.task(join.taskId) },
    { op: 'create', path: toPath(join), data: null },
  ];
  await writeMulti(client, { items, toParts }, options);
}

/** Returns the joiners of each task, newest first. */
export async function listJoiners(target: Target, taskIds: readonly TaskId[]) {
  const joiners = await listMarkedIds(target, { taskIds, prefix: JOINER_PREFIX });
  for (const own of joiners.values()) own.sort().reverse();
  return joiners;
}

/** Takes the markers of a task's joiners, and their folder, out of the deletes of a fresh retry. */
export function keepJoiners(deletes: readonly TransactionPart[], folder: string): readonly TransactionPart[] {
  const others = deletes.filter(({ path }) => !path.startsWith(`${folder}/${JOINER_PREFIX}`));
  return others.length === deletes.length ? deletes : others.filter(({ path }) => path !== folder);
}
