import type { IncomingMessage, ServerResponse } from 'node:http';
import { setInterval, setTimeout } from '@reeve/base/timers';
import {
  BATCH_BODY_BYTES_MAX,
  BLOB_STATUS,
  type BlobResponse,
  ByteBudget,
  TransferDeadline,
  toUnavailableError,
} from '@reeve/task-store';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import { type BlobContent, TransferError, toDeliveryMs } from '../blobs/blob-content.ts';
import { type BlobService, toResponse } from '../blobs/blob-service.ts';
import { describeFailure } from '../database/open-database.ts';

const PATH = /^\/v1\/namespaces\/([^/]+)\/blobs(?:\?(.*)|\/batch)$/;
const CONTENT_TYPE = 'application/octet-stream';
/** Limits memory: each transfer holds a few chunks. Further requests wait, up to the server's connection limit. */
const TRANSFERS_MAX = 64;
/** A batch is held in memory, so it counts as this many transfers. */
const BATCH_TRANSFERS = 4;

const TIMES = {
  /** Between the interim responses that tell a waiting client that this process is not frozen. */
  heartbeatMs: 1_000,
  /** For a client that stops reading or writing. */
  clientSilenceMsMax: 30_000,
  /** For a disk that hangs. S3 and PostgreSQL have shorter limits, whose errors say more. */
  storeSilenceMsMax: 60_000,
};

type Service = Pick<BlobService, 'authorize' | 'answer'>;

/** Streams blobs over HTTP, at the pace of the slower side. */
export class BlobApi {
  readonly #findService: () => Service | undefined;
  readonly #times: typeof TIMES;
  readonly #slots = new ByteBudget({ bytesMax: TRANSFERS_MAX, transfersMax: TRANSFERS_MAX });

  constructor(findService: () => Service | undefined, times: Partial<typeof TIMES> = {}) {
    this.#findService = findService;
    this.#times = { ...TIMES, ...times };
  }

  /** Returns false if the request is not about blobs. */
  accept(request: IncomingMessage, response: ServerResponse): boolean {
    const [, namespace, search] = PATH.exec(request.url ?? '') ?? [];
    if (namespace === undefined || (request.method !== 'GET' && request.method !== 'POST')) return false;
    if (search === undefined && request.method !== 'POST') return false;
    const query = search === undefined ? 'batch' : new URLSearchParams(search);
    const transfer = new Transfer(request, response, this.#times);
    transfer.deadline
      .race(this.#serve(transfer, namespace, query))
      .catch((error: unknown) => transfer.reply(toResponse('unavailable', describeFailure(error))));
    return true;
  }

  async #serve(transfer: Transfer, namespace: string, query: URLSearchParams | 'batch'): Promise<void> {
    const { headers, method } = transfer.request;
    const isUpload = method === 'POST';
    const caller = { namespace, token: headers.authorization?.replace(/^Bearer /, '') ?? '' };
    const service = this.#findService();
    const tree = await service?.authorize(isUpload ? { ...caller, permit: `${headers['reeve-permit']}` } : caller);
    if (service === undefined || tree === undefined)
      return transfer.reply(toResponse('unauthorized', 'Invalid token or permit.'));
    const isBatch = query === 'batch';
    const bytes = Number(isBatch || isUpload ? headers['content-length'] : query.get('bytes'));
    const bytesMax = isBatch ? BATCH_BODY_BYTES_MAX : VALUE_BYTES_MAX;
    if (!(Number.isInteger(bytes) && bytes > 0 && bytes <= bytesMax))
      return transfer.reply(toResponse('invalid', `A ${isBatch ? 'batch' : 'blob'} has 1 to ${bytesMax} bytes.`));
    const { deadline } = transfer;
    const { signal } = deadline;
    await this.#slots.run(isBatch ? BATCH_TRANSFERS : 1, async () => {
      signal.throwIfAborted();
      const call = toCall(transfer, query, bytes);
      const answer = await deadline.race(service.answer({ ...call, namespace, signal }, tree));
      return 'status' in answer ? transfer.reply(answer) : deadline.race(transfer.send(answer));
    });
  }
}

function toCall(transfer: Transfer, query: URLSearchParams | 'batch', bytes: number) {
  if (query === 'batch') return { do: 'putAll', bytes, chunks: transfer.receive() } as const;
  if (transfer.request.method === 'GET')
    return { do: 'get', id: `${query.get('id')}`, bytes, sha256: query.get('sha256') ?? undefined } as const;
  const digests = { sha256: `${query.get('sha256')}`, md5: query.get('md5') || undefined };
  return { do: 'put', taskId: `${query.get('task')}`, bytes, ...digests, chunks: transfer.receive() } as const;
}

/** One request. It waits for the client and for the store in turn, and each has its own limit on silence. */
class Transfer {
  readonly request: IncomingMessage;
  readonly deadline = new TransferDeadline();
  readonly #response: ServerResponse;
  readonly #times: typeof TIMES;
  readonly #body: AsyncIterator<Buffer>;
  readonly #heartbeat: NodeJS.Timeout;

  constructor(request: IncomingMessage, response: ServerResponse, times: typeof TIMES) {
    const { socket } = request;
    this.request = request;
    this.#response = response;
    this.#times = times;
    this.#body = request[Symbol.asyncIterator]();
    this.#heartbeat = setInterval(() => response.writeProcessing(), times.heartbeatMs);
    const leave = () => {
      clearInterval(this.#heartbeat);
      socket.off('end', leave);
      this.deadline.abort(toAbandonedError('has closed the connection'));
    };
    // Listen for `end` too. After this process was frozen, `end` arrives together with the store's answer, and `close`
    // only later.
    socket.once('end', leave);
    response.once('close', leave);
    this.#expectStore(0);
  }

  async *receive(): AsyncIterable<Buffer> {
    for (let bytes = 0; ;) {
      this.#expectClient();
      const { done, value } = await this.deadline.race(
        this.#body.next().catch(() => Promise.reject(toAbandonedError('has closed the connection'))),
      );
      bytes += value?.length ?? 0;
      this.#expectStore(bytes);
      if (done === true) return;
      yield value;
    }
  }

  async send({ bytes, chunks }: BlobContent): Promise<void> {
    let sent = 0;
    for await (const chunk of chunks) {
      this.deadline.signal.throwIfAborted();
      // Send the headers only with the first chunk. Until then the client gets heartbeats, and a failure can still be
      // reported.
      if (!this.#response.headersSent) this.#writeHead(BLOB_STATUS.ok, bytes);
      this.#expectClient();
      await this.deadline.race(new Promise((resolve) => this.#response.write(chunk, resolve)));
      this.#expectStore(0);
      sent += chunk.length;
    }
    if (sent !== bytes) throw toUnavailableError(`the store delivered ${sent} of ${bytes} bytes`);
    if (!this.#response.headersSent) this.#writeHead(BLOB_STATUS.ok, bytes);
    this.#response.end();
  }

  /**
   * Sends a complete response. If a download has begun, breaks the connection instead, or the client would take the
   * partial blob for a corrupt one.
   */
  reply({ status, body }: BlobResponse): void {
    if (this.#response.writableEnded) return;
    if (this.#response.headersSent) return void this.#response.destroy();
    this.#writeHead(status, body.length).end(body);
    void this.#discardBody();
  }

  /** Closing the connection during an upload could reset it before the client has read the reply. */
  async #discardBody(): Promise<void> {
    const timer = setTimeout(() => this.request.destroy(), this.#times.clientSilenceMsMax).unref();
    while ((await this.#body.next().catch(() => undefined))?.done === false);
    clearTimeout(timer);
  }

  #writeHead(status: number, bytes: number): ServerResponse {
    clearInterval(this.#heartbeat);
    return this.#response.writeHead(status, { 'content-type': CONTENT_TYPE, 'content-length': bytes });
  }

  #expectClient(): void {
    this.deadline.expectProgress(this.#times.clientSilenceMsMax, (ms) => toAbandonedError(`was silent for ${ms} ms`));
  }

  #expectStore(bytesInFlight: number): void {
    this.deadline.expectProgress(this.#times.storeSilenceMsMax + toDeliveryMs(bytesInFlight), (ms) =>
      toUnavailableError(`the store was silent or busy for ${ms} ms`),
    );
  }
}

function toAbandonedError(problem: string): TransferError {
  return new TransferError({ code: 'transfer_abandoned' }, `The client ${problem}.`);
}
