import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import { isTaskId, type Layout, type TaskId } from '@reeve/tasks';
import { addPlainFolders } from './initialise.ts';
import { listFolders } from './journal-folders.ts';
import { listMarkedIds, toMarkerFolders } from './markers.ts';
import { writeMulti } from './multi-write.ts';
import { readAll } from './read-records.ts';

const JOINER_PREFIX = '~joined-by-';
const STEP_PREFIX = '~joined-for-';
/** A task is deleted in one transaction with its markers, so a folder of this size gets no more. */
const MARKERS_MAX = 1_000;

export interface Join {
  /** The holder of the deduplication key. */
  readonly taskId: TaskId;
  /** The task whose submit has joined it. */
  readonly joiner: TaskId;
  /** For a workflow step, its key and the id that its own task would have had. */
  readonly step?: { readonly key: string; readonly childId: TaskId } | undefined;
}

interface Marker {
  readonly owner: TaskId;
  readonly path: string;
  readonly data: Buffer | null;
}

/**
 * Records that a task has joined another by its deduplication key: with the joined task for retention, and with a workflow
 * for its replays.
 */
export class JoinStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Idempotent. Returns for each join whether all its markers exist. */
  async record(joins: readonly Join[], options?: RequestOptions): Promise<readonly boolean[]> {
    const layout = this.#layout;
    const markers = joins.map((join) => toMarkers(layout, join));
    const distinct = [...new Map(markers.flat().map((marker) => [marker.path, marker])).values()];
    const owners = [...new Set(distinct.map(({ owner }) => owner))];
    const folders = owners.map((owner) => layout.signalsOf(owner));
    const stored = await readAll(this.#client, folders, options);
    const sizes = new Map(stored.map((folder, at) => [owners[at], 'stat' in folder ? folder.stat.numChildren : 0]));
    const items = distinct.filter(({ owner }) => {
      const size = sizes.get(owner) ?? 0;
      sizes.set(owner, size + 1);
      return size < MARKERS_MAX;
    });
    if (stored.some(({ ok }) => !ok))
      await addPlainFolders(this.#client, [...new Set(owners.flatMap((owner) => toMarkerFolders(layout, owner)))]);
    const toParts = ({ owner, path, data }: Marker): TransactionPart[] => [
      { op: 'check', path: layout.task(owner) },
      { op: 'create', path, data },
    ];
    const refusals = await writeMulti(this.#client, { items, toParts }, options);
    const existing = new Set(
      items.filter((_, at) => (refusals[at]?.code ?? 'node_exists') === 'node_exists').map(({ path }) => path),
    );
    return markers.map((own) => own.every(({ path }) => existing.has(path)));
  }

  /** Returns the task that a workflow has joined instead of submitting `childId`. */
  async findJoined(joiner: TaskId, childId: TaskId, options?: RequestOptions): Promise<TaskId | undefined> {
    const path = `${this.#layout.signalsOf(joiner)}/${STEP_PREFIX}${childId}`;
    const [marker] = await readAll(this.#client, [path], options);
    const [taskId = ''] = splitStepMarker(marker);
    return isTaskId(taskId) ? taskId : undefined;
  }

  /** Forgets the joins of the selected steps, so that the workflow's next run submits them again. Idempotent. */
  async forget(joiner: TaskId, isSelected: (key: string) => boolean, options?: RequestOptions): Promise<void> {
    const folder = this.#layout.signalsOf(joiner);
    const [names = []] = await listFolders(this.#client, [folder], options);
    const paths = names.filter((name) => name.startsWith(STEP_PREFIX)).map((name) => `${folder}/${name}`);
    const markers = await readAll(this.#client, paths, options);
    const items = paths.filter((_, at) => isSelected(splitStepMarker(markers[at])[1] ?? ''));
    await writeMulti(this.#client, { items, toParts: (path) => [{ op: 'delete', path }] }, options);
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

function toMarkers(layout: Layout, { taskId, joiner, step }: Join): readonly Marker[] {
  const retention = { owner: taskId, path: `${layout.signalsOf(taskId)}/${JOINER_PREFIX}${joiner}`, data: null };
  if (step === undefined) return [retention];
  const path = `${layout.signalsOf(joiner)}/${STEP_PREFIX}${step.childId}`;
  return [retention, { owner: joiner, path, data: Buffer.from(`${taskId} ${step.key}`) }];
}

/** Returns the id of the joined task, and the key of the step. */
function splitStepMarker(marker: ReadResult | undefined): readonly string[] {
  return marker !== undefined && 'data' in marker ? String(marker.data).split(' ') : [];
}
