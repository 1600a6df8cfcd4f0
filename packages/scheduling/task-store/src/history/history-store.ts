import { chunk, codeOf, ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart, Znode } from '@reeve/client';
import {
  addGap,
  decodeHistoryRecord,
  encodeHistoryRecord,
  type HistoryErasure,
  type HistoryGap,
  HistoryLayout,
  type HistoryServerRecord,
  Layout,
  type LostBlobs,
  type TaskErasure,
} from '@reeve/tasks';
import { existAll, readAll } from '../reads/read-records.ts';

const ERASED_PER_REQUEST = 1_000;
/** Bounds the tree while the archiver is down. */
const ERASURES_MAX = 1_000;

/** What the tree knows about the history of a namespace. */
export interface HistoryState {
  /** The running history processes. */
  readonly servers: readonly HistoryServerRecord[];
  /** Set once two processes have run together, until an operator gives up the standby. */
  readonly hadStandby?: true;
  /** Absent until a history process has registered. */
  readonly token: string | undefined;
  /** Why the archiver cannot write. */
  readonly problem: string | undefined;
  /** Oldest first. */
  readonly gaps: readonly HistoryGap[];
  /** As of the last audit of the blob store. */
  readonly lost?: LostBlobs | undefined;
}

/** `requested` lists the znodes that disappear when the rows are erased. `full`: too many requests are pending. */
export type ErasureResult =
  { readonly kind: 'requested'; readonly paths: readonly string[] } | { readonly kind: 'no_history' | 'full' };

/** The history znodes of one namespace, for clients. */
export class HistoryStore {
  readonly #client: Coordination;
  readonly #layout: HistoryLayout;
  readonly #blobs: string;

  /** @param root the root of the namespace */
  constructor(client: Coordination, root: string) {
    this.#client = client;
    this.#layout = new HistoryLayout(root);
    this.#blobs = new Layout(root).blobs;
  }

  /** Returns undefined if the namespace has no history. With history but no `servers`, history is unreachable. */
  async read(options?: RequestOptions): Promise<HistoryState | undefined> {
    const { servers, token, cursor, gaps, standby } = this.#layout;
    const names = await this.#client.getChildren(servers, options).catch(ignoreCodes('no_node'));
    if (names === undefined) return undefined;
    const paths = [standby, token, cursor, gaps, this.#blobs, ...names.map((name) => `${servers}/${name}`)];
    const [standbyResult, ...results] = await readAll(this.#client, paths, options);
    const [tokenData, cursorData = null, gapsData = null, blobsData = null, ...records] = results.map((result) =>
      'data' in result ? result.data : null,
    );
    return {
      servers: records.flatMap((data) => decodeHistoryRecord('server', data) ?? []),
      ...(standbyResult?.ok === true && { hadStandby: true }),
      token: tokenData?.toString(),
      problem: decodeHistoryRecord('cursor', cursorData)?.problem,
      gaps: decodeHistoryRecord('gaps', gapsData)?.gaps ?? [],
      lost: decodeHistoryRecord('blobs', blobsData)?.lost,
    };
  }

  /** Whether history is disabled, and its database is expected to return. */
  async isDisabled(options?: RequestOptions): Promise<boolean> {
    const { erasures, servers } = this.#layout;
    const [hasErasures, hasServers] = await existAll(this.#client, [erasures, servers], options);
    return hasErasures === true && hasServers !== true;
  }

  /**
   * Requests an erasure, which waits while history is down or disabled. Call it after deleting the tasks from the tree,
   * or all tasks of the namespace, so that they are not archived again. Requires the operator role.
   */
  async requestErasure(erasure: HistoryErasure, options?: RequestOptions): Promise<ErasureResult> {
    const { erasures } = this.#layout;
    const stat = await this.#client.exists(erasures, options);
    if (stat === undefined) return { kind: 'no_history' };
    const extended = stat.numChildren > 0 && 'taskIds' in erasure && (await this.#extendLast(erasure, options));
    if (extended) return { kind: 'requested', paths: [extended] };
    if (stat.numChildren >= ERASURES_MAX) return { kind: 'full' };
    const requests =
      'taskIds' in erasure
        ? chunk(erasure.taskIds, ERASED_PER_REQUEST).map((taskIds) => ({ ...erasure, taskIds }))
        : [erasure];
    const paths: string[] = [];
    const sequential = { ...options, mode: 'persistent_sequential' } as const;
    for (const request of requests)
      paths.push(await this.#client.create(`${erasures}/erase-`, encodeHistoryRecord(request), sequential));
    return { kind: 'requested', paths };
  }

  /**
   * Removes the history znodes, so that retention stops waiting for an archiver. The database is left unchanged, so
   * erasures are still collected for it.
   */
  async disable(options?: RequestOptions): Promise<'disabled' | 'running'> {
    const { servers, token, auditToken, cursor, horizon, gaps, archivers, standby } = this.#layout;
    const remove = (path: string) => this.#client.delete(path, options).catch(ignoreCodes('no_node'));
    try {
      await remove(servers);
    } catch (error) {
      if (codeOf(error) === 'not_empty') return 'running';
      throw error;
    }
    for (const path of [cursor, horizon, token, auditToken, gaps, archivers, standby]) await remove(path);
    return 'disabled';
  }

  /** Stops expecting a standby, until two processes run together again. */
  async forgetStandby(options?: RequestOptions): Promise<void> {
    await this.#client.delete(this.#layout.standby, options).catch(ignoreCodes('no_node'));
  }

  /** Stops collecting erasures, for a database that will not be used again. Call it after `disable`. */
  async forget(options?: RequestOptions): Promise<void> {
    const { folder, erasures, erased } = this.#layout;
    for (const parent of [erasures, erased, folder]) {
      const names = (await this.#client.getChildren(parent, options).catch(ignoreCodes('no_node'))) ?? [];
      for (const path of [...names.map((name) => `${parent}/${name}`), parent])
        await this.#client.delete(path, options).catch(ignoreCodes('no_node'));
    }
  }

  /** Adds tasks to the last request while no history process runs, so that single deletions do not use up the limit. */
  async #extendLast(added: TaskErasure, options?: RequestOptions): Promise<string | undefined> {
    const { erasures, servers } = this.#layout;
    if ((await this.#client.exists(servers, options))?.numChildren) return undefined;
    const last = (await this.#client.getChildren(erasures, options)).toSorted().at(-1);
    if (last === undefined) return undefined;
    const path = `${erasures}/${last}`;
    const znode = await this.#client.getData(path, options).catch(ignoreCodes('no_node'));
    const request = decodeHistoryRecord('erasure', znode?.data ?? null);
    if (znode === undefined || request === undefined || !('taskIds' in request)) return undefined;
    if (request.finishedUntil !== added.finishedUntil) return undefined;
    const taskIds = [...new Set([...request.taskIds, ...added.taskIds])];
    if (taskIds.length > ERASED_PER_REQUEST) return undefined;
    return this.#client
      .setData(path, encodeHistoryRecord({ ...request, taskIds }), { ...options, version: znode.stat.version })
      .then(() => path, ignoreCodes('no_node', 'bad_version'));
  }
}

/** Returns the zxid up to which statuses are archived. A cursor that was copied from another tree counts as 0. */
export function toArchivedZxid({ data, stat }: Znode): number {
  const cursor = decodeHistoryRecord('cursor', data);
  return cursor?.origin === stat.czxid && cursor.zxid < stat.mzxid ? cursor.zxid : 0;
}

export interface GapWrite {
  /** The root of the namespace. */
  readonly root: string;
  readonly gap: HistoryGap;
  /** Applies a fenced write. Resolves to true unless the znode has changed since it was read. */
  readonly write: (part: TransactionPart) => Promise<boolean | undefined>;
}

/** Adds a gap to a namespace's list. Only the primary and the archiver write it, so a conflict means progress. */
export async function appendGap(client: Coordination, { root, gap, write }: GapWrite): Promise<void> {
  const path = new HistoryLayout(root).gaps;
  for (;;) {
    const znode = await client.getData(path).catch(ignoreCodes('no_node'));
    // History has been disabled.
    if (znode === undefined) return;
    const data = encodeHistoryRecord({ gaps: addGap(decodeHistoryRecord('gaps', znode.data)?.gaps ?? [], gap) });
    if (await write({ op: 'setData', path, data, version: znode.stat.version })) return;
  }
}
