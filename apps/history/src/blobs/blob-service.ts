import type { Clock } from '@reeve/base';
import type { Coordination, ReadResult } from '@reeve/client';
import {
  BLOB_STATUS,
  type BlobRequest,
  type BlobResponse,
  hashBlob,
  LOST_BLOBS_ADVICE,
  listFolders,
  readAll,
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
  type BlobVerdict,
  checkDownload,
  TransferError,
  verifyUpload,
} from './blob-content.ts';
import type { BlobTimes } from './blob-fate.ts';
import { isAwaited } from './missing-blob.ts';
import type { StoreGuard } from './store-guard.ts';

const READ = { timeoutMs: 2_000 };

export interface BlobStore {
  readonly backend: BlobBackend;
  readonly catalog: BlobCatalog;
  readonly times: BlobTimes;
}

export interface BlobContext extends BlobStore {
  readonly client: Coordination;
  /** The cluster root. */
  readonly root: string;
  readonly clock: Clock;
  readonly guard: Pick<StoreGuard, 'refusal' | 'verify' | 'verifyDatabase' | 'admitUpload' | 'confirmUpload'>;
}

interface ServiceContext extends BlobContext {
  /** Called with the store's error, or without one after a success. */
  readonly onTransfer?: (kind: BlobRequest['do'], error?: unknown) => void;
  /** Called when a download has been compared with the hash that its client expects. */
  readonly onChecked?: (id: string, verdict: BlobVerdict) => void;
  /** Called when a task waits for a blob that the store lacks. */
  readonly onMissing?: (namespace: string, taskId: TaskId) => void;
}

/** An authorized request. Its signal aborts when the client has left. */
type BlobCall = { readonly namespace: string; readonly signal?: AbortSignal | undefined } & (
  | { readonly do: 'get'; readonly id: string; readonly bytes: number; readonly sha256?: string | undefined }
  | ({ readonly do: 'put'; readonly taskId: string } & BlobUpload)
);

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
    return call.do === 'put' ? this.#upload(call, tree) : this.#download(call);
  }

  async #download(call: BlobCall & { readonly do: 'get' }): Promise<BlobResponse | BlobContent> {
    const { backend, guard, onMissing, onChecked } = this.#context;
    const { namespace, id, bytes, sha256, signal } = call;
    const taskId = parseBlobId(id)?.taskId;
    if (taskId === undefined) return toResponse('missing', 'No such blob.');
    const content = await this.#observe(call, backend.get(`${namespace}/${id}`, signal));
    // A file that is too short counts as missing, not as corrupt, because a restore may still be copying it.
    if (content !== undefined && content.bytes >= bytes)
      return sha256 === undefined
        ? content
        : { ...content, chunks: checkDownload(content, { bytes, sha256 }, (verdict) => onChecked?.(id, verdict)) };
    await guard.verify();
    if (!(await isAwaited(this.#context, { namespace, taskId, id }))) return toResponse('missing', 'No such blob.');
    onMissing?.(namespace, taskId);
    return toResponse('lost', `The blob store has lost blob ${id}. ${LOST_BLOBS_ADVICE}`);
  }

  /** Reports how the store's part of a transfer has ended, unless the client has ended it. */
  async #observe<T>(call: BlobCall, work: Promise<T>): Promise<T> {
    const { onTransfer } = this.#context;
    const result = await work.catch((error: unknown) => {
      if (!(error instanceof TransferError) && call.signal?.aborted !== true) onTransfer?.(call.do, error);
      throw error;
    });
    onTransfer?.(call.do);
    return result;
  }

  async #upload(call: BlobCall & { readonly do: 'put' }, tree: string): Promise<BlobResponse> {
    const { backend, catalog, guard, clock, times } = this.#context;
    const { namespace, taskId, bytes, sha256, md5, signal } = call;
    if (!isTaskId(taskId) || !/^[\da-f]{64}$/.test(sha256) || !/^([\da-f]{32})?$/.test(md5 ?? ''))
      return toResponse('invalid', 'Invalid task id or hash.');
    if (await this.#isBeingErased(namespace, taskId))
      return toResponse('unavailable', 'An earlier task with this id is being erased.');
    await guard.admitUpload();
    const id = createBlobId(tree, taskId);
    try {
      await this.#observe(call, backend.put(`${namespace}/${id}`, { bytes, sha256, md5, chunks: verifyUpload(call) }));
      await guard.confirmUpload();
      signal?.throwIfAborted();
      const now = clock.now();
      const state = { uploadedAt: now, checkAt: now + times.checkMsMin, releasedAt: null, erased: 0 };
      const entry = { namespace, taskId, id, bytes, ...state };
      await catalog.add([entry]);
      if (signal?.aborted !== true) return toResponse('ok', id);
      await catalog.settle(new Map([[entry, 'delete']]));
      throw signal.reason;
    } catch (error) {
      // Delete the failed upload: no client knows its id, and each retry would leave another copy. If that fails, the
      // collector's next listing finds it.
      backend.delete(`${namespace}/${id}`).catch(() => undefined);
      if (error instanceof TransferError && error.code === 'transfer_invalid')
        return toResponse('invalid', error.message);
      throw error;
    }
  }

  /**
   * Whether an erasure of this task id is pending. It would also delete a blob that is uploaded now for a new task with
   * that id.
   */
  async #isBeingErased(namespace: string, taskId: TaskId): Promise<boolean> {
    const { client, root } = this.#context;
    const folders = [...new Set([root, namespaceRoot({ root, namespace })])].map(
      (one) => new HistoryLayout(one).erasures,
    );
    const paths = (await listFolders(client, folders, READ)).flatMap((names = [], at) =>
      names.map((name) => `${folders[at]}/${name}`),
    );
    return (await readAll(client, paths, READ))
      .flatMap((result) => decodeHistoryRecord('erasure', toData(result)) ?? [])
      .some((erasure) => ('taskIds' in erasure ? erasure.taskIds.includes(taskId) : erasure.namespace === namespace));
  }
}

export function toResponse(status: keyof typeof BLOB_STATUS, text: string): BlobResponse {
  return { status: BLOB_STATUS[status], body: Buffer.from(text) };
}

function toData(result: ReadResult): Buffer | null {
  return 'data' in result ? result.data : null;
}
