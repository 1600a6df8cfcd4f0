import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import {
  type Completion,
  decodeRecord,
  encodeRecord,
  type KeyHold,
  type Layout,
  type PermitRecord,
  type TaskId,
} from '@reeve/tasks';
import { addBucket, listFolders } from '../journals/journal-folders.ts';
import { writeOne } from '../multi-write.ts';
import { findRecord, readZnodes } from '../reads/read-records.ts';
import { writeHolds } from './hold-store.ts';

const SLOTS_READ_MAX = 10_000;

/** A concurrency slot that a running step of this task uses. */
interface StepSlot {
  readonly taskId: TaskId;
  readonly key: string;
}

/** What the try of a step reports to the primary. */
export type PermitEnd = Pick<Completion, 'holds' | 'marks'>;

/** A permit and its znode. */
export interface StoredPermit {
  readonly path: string;
  readonly version: number;
  readonly record: PermitRecord;
}

/** Reads and writes the permits of steps. Every method may be repeated after a lost reply. */
export class PermitStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #options: RequestOptions | undefined;

  constructor(client: Coordination, layout: Layout, options?: RequestOptions) {
    this.#client = client;
    this.#layout = layout;
    this.#options = options;
  }

  /** Lists the paths of all permits. */
  async list(): Promise<readonly string[]> {
    const { permits } = this.#layout;
    const [buckets = []] = await listFolders(this.#client, [permits], this.#options);
    const folders = buckets.map((bucket) => `${permits}/${bucket}`);
    const listings = await listFolders(this.#client, folders, this.#options);
    return listings.flatMap((names = [], at) => names.map((name) => `${folders[at]}/${name}`));
  }

  /** Leaves out the permits that are missing or unreadable. */
  async read(paths: readonly string[]): Promise<readonly StoredPermit[]> {
    return (await readZnodes(this.#client, paths, this.#options)).flatMap((znode) => {
      const record = findRecord('permit', znode);
      return record ? { path: znode.path, version: znode.stat.version, record } : [];
    });
  }

  /**
   * Lists the concurrency slots that up to 10,000 steps use. One step of a task uses that task's own slot of a key, which is
   * left out.
   */
  async listSlots(findKeys: (taskId: TaskId) => readonly string[] | undefined): Promise<readonly StepSlot[]> {
    const unlent = new Map<TaskId, Set<string>>();
    const permits = await this.read((await this.list()).slice(0, SLOTS_READ_MAX));
    return permits.flatMap(({ path, record }) => {
      const taskId = this.#layout.ownerOfPermit(path) as TaskId;
      const own = unlent.getOrInsertComputed(taskId, () => new Set(findKeys(taskId)));
      const keys = record.state === 'granted' ? record.keys : [];
      return keys.filter((key) => !own.delete(key)).map((key) => ({ taskId, key }));
    });
  }

  /** Reads a permit and the time of its last write. If it exists, `onChange` is called at its next change. */
  async watch(path: string, onChange: () => void): Promise<(StoredPermit & { readonly at: number }) | undefined> {
    const found = await this.#client.getData(path, { watch: onChange }).catch(ignoreCodes('no_node'));
    return (
      found && { path, version: found.stat.version, record: decodeRecord('permit', found.data), at: found.stat.mtime }
    );
  }

  /** Creates a permit, unless it exists. It ends with the worker's session at the latest. */
  async create(taskId: TaskId, { path, record }: Omit<StoredPermit, 'version'>): Promise<void> {
    const create = () => this.#client.create(path, encodeRecord('permit', record), { mode: 'ephemeral' });
    const isCreated = await create().then(() => true, ignoreCodes('no_node', 'node_exists'));
    if (isCreated) return;
    await addBucket(this.#client, this.#layout.permits, taskId);
    await create().catch(ignoreCodes('node_exists'));
  }

  /** Replaces a permit, unless it has changed since `version`. */
  async update({ path, version, record }: StoredPermit): Promise<void> {
    await writeOne(this.#client, [{ op: 'setData', path, data: encodeRecord('permit', record), version }]);
  }

  /** Deletes a permit. The holds and marks are written first, so that no other step gets the room that it frees. */
  async delete(taskId: TaskId, { path, ...left }: PermitEnd & { readonly path: string }): Promise<void> {
    await writeHolds(this.#client, { layout: this.#layout, completions: [{ taskId, ...left }] });
    await writeOne(this.#client, [{ op: 'delete', path }]);
  }

  hold(taskId: TaskId, holds: readonly KeyHold[]): Promise<void> {
    return writeHolds(this.#client, { layout: this.#layout, completions: [{ taskId, holds }] });
  }
}
