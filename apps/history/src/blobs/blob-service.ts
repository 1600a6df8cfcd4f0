import { type Clock, eachLimited } from '@reeve/base';
import type { Coordination, ReadResult } from '@reeve/client';
import {
  BLOB_STATUS,
  type BlobRequest,
  type BlobResponse,
  decodeBatch,
  hashBlob,
  LOST_BLOBS_ADVICE,
  listFolders,
  readAll,
  readBlobReferences,
  toPermitName,
} from '@reeve/task-store';
import {
  decodeHistoryRecord,
  HistoryLayout,
  isNamespaceName,
  isTaskId,
  Layout,
  namespaceRoot,
  type TaskId,
} from '@reeve/tasks';
import { type BlobBackend, createBlobId, parseBlobId } from './blob-backend.ts';
import type { BlobCatalog } from './blob-catalog.ts';
import {
  type BlobContent,
  type BlobUpload,
  checkDownload,
  collect,
  TransferError,
  verifyUpload,
} from './blob-content.ts';
import type { BlobEntry, BlobTimes } from './blob-fate.ts';
import { areCoordinatorsReplicated, UNREPLICATED } from './replication.ts';
import type { StoreGuard } from './store-guard.ts';
import type { StoreMonitor } from './store-monitor.ts';

const READ = { timeoutMs: 2_000 };
const DELETES_IN_FLIGHT = 8;

export interface BlobStore {
  readonly backend: BlobBackend;
  readonly catalog: BlobCatalog;
  readonly times: BlobTimes;
  /** Whether new blobs would be lost with one machine. */
  readonly isOnOneDisk?: boolean;
}

export interface BlobContext extends BlobStore {
  readonly client: Coordination;
  /** The cluster root. */
  readonly root: string;
  readonly clock: Clock;
  readonly guard: Pick<StoreGuard, 'refusal' | 'verify' | 'verifyDatabase' | 'admitUpload' | 'confirmUpload'>;
}

interface ServiceContext extends BlobContext {
  readonly monitor?: Pick<StoreMonitor, 'noteTransfer' | 'noteContent' | 'noteUnreplicated'>;
  /** Called when a task waits for a blob that the store lacks. */
  readonly onMissing?: (namespace: string, taskId: TaskId) => void;
}

/** An authorized request. Its signal aborts when the client has left. */
type BlobCall = { readonly namespace: string; readonly signal?: AbortSignal | undefined } & (
  | { readonly do: 'get'; readonly id: string; readonly bytes: number; readonly sha256?: string | undefined }
  | ({ readonly do: 'put'; readonly taskId: string } & BlobUpload)
  | ({ readonly do: 'putAll' } & BlobContent)
);

type NewBlob = Pick<BlobEntry, 'taskId' | 'id' | 'bytes'>;

/** Serves the uploads and downloads of one session. Calls reject if the coordinator or the store fails. */
export class BlobService {
  readonly #context: ServiceContext;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  /** Returns the namespace's tree id if the token is valid, and the permit too if there is one. */
  async authorize({
    namespace,
    token,
    permit,
  }: Pick<BlobRequest, 'namespace' | 'token'> & { readonly permit?: string }): Promise<string | undefined> {
    if (!isNamespaceName(namespace)) return undefined;
    const { client } = this.#context;
    const { root, blobs } = new Layout(namespaceRoot({ root: this.#context.root, namespace }));
    const proofs = permit === undefined ? [] : [`${blobs}/${toPermitName(permit, token)}`];
    // This server may not have seen a new permit or erasure yet.
    const [, results] = await Promise.all([
      permit === undefined ? undefined : client.sync(root, READ),
      readAll(client, [new HistoryLayout(root).token, blobs, ...proofs], READ),
    ]);
    const [wanted, record = null] = results.map(toData);
    const isValid = wanted && results.every(({ ok }) => ok) && hashBlob(wanted) === hashBlob(token);
    return isValid ? decodeHistoryRecord('blobs', record)?.tree : undefined;
  }

  /** Returns the content of a blob that was found, and otherwise a response. @param tree the result of `authorize` */
  async answer(call: BlobCall, tree: string): Promise<BlobResponse | BlobContent> {
    const { refusal } = this.#context.guard;
    if (refusal !== undefined)
      return toResponse('unavailable', `History has the wrong blob store. ${refusal.message}.`);
    if (call.do === 'get') return this.#download(call);
    const { client, isOnOneDisk, monitor } = this.#context;
    if (isOnOneDisk && (await areCoordinatorsReplicated(client, READ))) {
      monitor?.noteUnreplicated();
      return toResponse('unreplicated', UNREPLICATED);
    }
    return call.do === 'put' ? this.#upload(call, tree) : this.#uploadBatch(call, tree);
  }

  async #download(call: BlobCall & { readonly do: 'get' }): Promise<BlobResponse | BlobContent> {
    const { backend, guard, onMissing, monitor } = this.#context;
    const { namespace, id, bytes, sha256, signal } = call;
    const taskId = parseBlobId(id)?.taskId;
    if (taskId === undefined) return toResponse('missing', 'No such blob.');
    const content = await this.#observe(call, backend.get(`${namespace}/${id}`, signal));
    // A file that is too short counts as missing, not as corrupt, because a restore may still be copying it.
    if (content !== undefined && content.bytes >= bytes)
      return sha256 === undefined
        ? content
        : {
            ...content,
            chunks: checkDownload(content, { bytes, sha256 }, (verdict) => monitor?.noteContent(id, verdict)),
          };
    await guard.verify();
    if (!(await isAwaited(this.#context, { namespace, taskId, id }))) return toResponse('missing', 'No such blob.');
    onMissing?.(namespace, taskId);
    return toResponse('lost', `The blob store has lost blob ${id}. ${LOST_BLOBS_ADVICE}`);
  }

  /** Reports how the store's part of a transfer has ended, unless the client has ended it. */
  async #observe<T>(call: BlobCall, work: Promise<T>): Promise<T> {
    const { monitor } = this.#context;
    const kind = call.do === 'get' ? 'get' : 'put';
    const result = await work.catch((error: unknown) => {
      if (!(error instanceof TransferError) && call.signal?.aborted !== true) monitor?.noteTransfer(kind, error);
      throw error;
    });
    monitor?.noteTransfer(kind);
    return result;
  }

  async #upload(call: BlobCall & { readonly do: 'put' }, tree: string): Promise<BlobResponse> {
    const { namespace, taskId, bytes, sha256, md5 } = call;
    if (!isTaskId(taskId) || !/^[\da-f]{64}$/.test(sha256) || !/^([\da-f]{32})?$/.test(md5 ?? ''))
      return toResponse('invalid', 'Invalid task id or hash.');
    const isBeingErased = await this.#readErasures(namespace);
    if (isBeingErased(taskId)) return toResponse('unavailable', 'An earlier task with this id is being erased.');
    const id = createBlobId(tree, taskId);
    const upload = { bytes, sha256, md5, chunks: verifyUpload(call) };
    try {
      await this.#store(call, [{ taskId, id, bytes }], () => this.#context.backend.put(`${namespace}/${id}`, upload));
      return toResponse('ok', id);
    } catch (error) {
      if (error instanceof TransferError && error.code === 'transfer_invalid')
        return toResponse('invalid', error.message);
      throw error;
    }
  }

  /** Declines the values of tasks that are being erased, and stores all of the others or none. */
  async #uploadBatch(call: BlobCall & { readonly do: 'putAll' }, tree: string): Promise<BlobResponse> {
    const values = decodeBatch(await collect(call.chunks));
    if (values === undefined || !values.every(({ taskId }) => isTaskId(taskId)))
      return toResponse('invalid', 'The batch has an invalid task id, or not the announced sizes and hashes.');
    const isBeingErased = await this.#readErasures(call.namespace);
    const blobs = values.map(({ sha256, data, ...value }) => {
      const taskId = value.taskId as TaskId;
      const id = isBeingErased(taskId) ? '' : createBlobId(tree, taskId);
      return { taskId, id, bytes: data.length, key: `${call.namespace}/${id}`, sha256, data };
    });
    const accepted = blobs.filter(({ id }) => id !== '');
    if (accepted.length > 0) await this.#store(call, accepted, () => this.#context.backend.putAll(accepted));
    return toResponse('ok', blobs.map(({ id }) => id).join('\n'));
  }

  /** Resolves when `write` has put the blobs into the right store, and the catalog has them. */
  async #store(call: BlobCall, blobs: readonly NewBlob[], write: () => Promise<void>): Promise<void> {
    const { backend, catalog, guard, clock, times } = this.#context;
    const { namespace, signal } = call;
    await guard.admitUpload();
    try {
      await this.#observe(call, write());
      await guard.confirmUpload();
      signal?.throwIfAborted();
      const now = clock.now();
      const state = { uploadedAt: now, checkAt: now + times.checkMsMin, releasedAt: null, erased: 0 };
      const entries = blobs.map(({ taskId, id, bytes }) => ({ namespace, taskId, id, bytes, ...state }));
      await catalog.add(entries);
      if (signal?.aborted !== true) return;
      await catalog.settle(new Map(entries.map((entry) => [entry, 'delete'])));
      throw signal.reason;
    } catch (error) {
      // No client has learned the ids, and each retry would leave more copies. If this fails, the next listing finds them.
      eachLimited(blobs, DELETES_IN_FLIGHT, ({ id }) => backend.delete(`${namespace}/${id}`)).catch(() => undefined);
      throw error;
    }
  }

  /** Returns a test for the tasks with a pending erasure, which would take a new blob for one of the deleted task. */
  async #readErasures(namespace: string): Promise<(taskId: TaskId) => boolean> {
    const { client, root } = this.#context;
    const folders = [...new Set([root, namespaceRoot({ root, namespace })])].map(
      (one) => new HistoryLayout(one).erasures,
    );
    const paths = (await listFolders(client, folders, READ)).flatMap((names = [], at) =>
      names.map((name) => `${folders[at]}/${name}`),
    );
    const erasures = (await readAll(client, paths, READ)).flatMap(
      (result) => decodeHistoryRecord('erasure', toData(result)) ?? [],
    );
    return (taskId) =>
      erasures.some((erasure) =>
        'taskIds' in erasure ? erasure.taskIds.includes(taskId) : erasure.namespace === namespace,
      );
  }
}

/** Whether a task waits for a blob that the store lacks: it refers to the blob, and no operator has given that up. */
export async function isAwaited(
  { client, root, catalog }: Pick<BlobContext, 'client' | 'root' | 'catalog'>,
  { namespace, taskId, id }: Pick<BlobEntry, 'namespace' | 'taskId' | 'id'>,
): Promise<boolean> {
  const own = (await readBlobReferences(client, new Layout(namespaceRoot({ root, namespace })), [taskId])).get(taskId);
  if (own === undefined || (own !== 'unreadable' && !own.some((blob) => blob.id === id))) return false;
  return !(await catalog.listGivenUp(namespace, [taskId])).has(id);
}

export function toResponse(status: keyof typeof BLOB_STATUS, text: string): BlobResponse {
  return { status: BLOB_STATUS[status], body: Buffer.from(text) };
}

function toData(result: ReadResult): Buffer | null {
  return 'data' in result ? result.data : null;
}
