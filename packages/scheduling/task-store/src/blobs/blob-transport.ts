import { randomUUID } from 'node:crypto';
import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import type { ClientTls } from '@reeve/client';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import { toHistoryTlsOptions } from '../history/history-tls.ts';
import { BLOB_STATUS, type BlobRequest, type BlobResponse, toUnavailableError } from './blob-protocol.ts';
import { TransferDeadline } from './transfer-deadline.ts';

/** Shorter than the five seconds after which the server closes an idle connection. */
const IDLE_MS_MAX = 2_000;
const SLICE_BYTES = 256 * 1024;
/** One per process, so that a console needs one permit for an HTTP worker, however often that session returns to it. */
let secret: string | undefined;

export interface SendOptions {
  readonly signal: AbortSignal | undefined;
  /** A process that is silent for this long counts as unreachable. One that waits for its store sends heartbeats. */
  readonly silenceMsMax: number;
  /** Called for each heartbeat, and for each chunk of a successful response. */
  readonly onProgress: () => void;
  /** Called only for the chunks. */
  readonly onData?: (() => void) | undefined;
}

/** Sends blob requests over HTTP. */
export class BlobTransport {
  readonly #tls: ClientTls | undefined;
  readonly #agents = new Map<unknown, Agent>();

  constructor(tls: ClientTls | undefined) {
    this.#tls = tls;
  }

  /** Returns the secret with which a session proves its permit. */
  toPermit(sessionId: string): string {
    secret ??= randomUUID();
    return `${secret}-${sessionId}`;
  }

  async send(address: string, request: BlobRequest, options: SendOptions): Promise<BlobResponse> {
    const { signal, silenceMsMax, onProgress, onData } = options;
    const sent = await this.#open(address, request);
    const deadline = new TransferDeadline(signal);
    const expectMore = () =>
      deadline.expectProgress(silenceMsMax, (ms) => toUnavailableError(`no response within ${ms} ms`));
    const notice = () => {
      expectMore();
      onProgress();
    };
    const noticeData = () => {
      notice();
      onData?.();
    };
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      sent.on('information', notice).on('response', resolve).on('error', reject);
    });
    try {
      expectMore();
      writeBody(sent, request.do === 'get' ? Buffer.alloc(0) : request.data, expectMore);
      const response = await deadline.race(answered);
      const status = response.statusCode ?? 0;
      expectMore();
      return {
        status,
        body: await deadline.race(readBody(response, status === BLOB_STATUS.ok ? noticeData : expectMore)),
      };
    } catch (error) {
      sent.destroy();
      throw error;
    } finally {
      deadline.dispose();
      // The rest of a refused upload is of no use.
      if (!sent.writableEnded) sent.destroy();
    }
  }

  async #open(address: string, request: BlobRequest): Promise<ClientRequest> {
    const http = address.startsWith('https:') ? await import('node:https') : await import('node:http');
    const agent = this.#agents.get(http.Agent) ?? new http.Agent({ keepAlive: true, timeout: IDLE_MS_MAX });
    this.#agents.set(http.Agent, agent);
    const isUpload = request.do !== 'get';
    const options: RequestOptions = {
      method: isUpload ? 'POST' : 'GET',
      headers: {
        authorization: `Bearer ${request.token}`,
        ...(isUpload && { 'reeve-permit': request.permit, 'content-length': request.data.length }),
      },
      agent,
      ...(this.#tls && (await toHistoryTlsOptions(this.#tls))),
    };
    return http.request(`${address}/v1/namespaces/${request.namespace}/${toResource(request)}`, options);
  }
}

function toResource(request: BlobRequest): string {
  if (request.do === 'putAll') return 'blobs/batch';
  const query = new URLSearchParams(
    request.do === 'put'
      ? { task: request.taskId, sha256: request.sha256, ...(request.md5 && { md5: request.md5 }) }
      : { id: request.id, bytes: `${request.bytes}`, ...(request.sha256 && { sha256: request.sha256 }) },
  );
  return `blobs?${query}`;
}

/** Writes in slices, so that each accepted slice counts as progress. */
function writeBody(request: ClientRequest, data: Buffer, onWritten: () => void): void {
  if (data.length <= SLICE_BYTES) return void request.end(data);
  request.write(data.subarray(0, SLICE_BYTES), (error) => {
    if (error || request.destroyed) return;
    onWritten();
    writeBody(request, data.subarray(SLICE_BYTES), onWritten);
  });
}

async function readBody(response: IncomingMessage, onChunk: () => void): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const data of response as AsyncIterable<Buffer>) {
    bytes += data.length;
    if (bytes > VALUE_BYTES_MAX) throw toUnavailableError('the response is too large');
    chunks.push(data);
    onChunk();
  }
  return Buffer.concat(chunks);
}
