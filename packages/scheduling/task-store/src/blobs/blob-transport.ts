import { randomUUID } from 'node:crypto';
import type { Agent, IncomingMessage, RequestOptions } from 'node:http';
import type { ClientTls } from '@reeve/client';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import { toHistoryTlsOptions } from '../history-tls.ts';
import { type BlobRequest, type BlobResponse, toUnavailableError } from './blob-protocol.ts';

/** Shorter than the five seconds after which the server closes an idle connection. */
const IDLE_MS_MAX = 2_000;
/** One per process, so that a console needs one permit for an HTTP worker, however often that session returns to it. */
let secret: string | undefined;

export interface SendOptions {
  readonly signal: AbortSignal | undefined;
  /** A process that is silent for this long counts as unreachable. Node.js waits twice as long if a write was in progress. */
  readonly silenceMsMax: number;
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

  async send(address: string, request: BlobRequest, { signal, silenceMsMax }: SendOptions): Promise<BlobResponse> {
    const http = address.startsWith('https:') ? await import('node:https') : await import('node:http');
    const agent = this.#agents.get(http.Agent) ?? new http.Agent({ keepAlive: true, timeout: IDLE_MS_MAX });
    this.#agents.set(http.Agent, agent);
    const isUpload = request.do === 'put';
    const query = new URLSearchParams(
      isUpload ? { task: request.taskId, sha256: request.sha256 } : { id: request.id, bytes: `${request.bytes}` },
    );
    const options: RequestOptions = {
      method: isUpload ? 'POST' : 'GET',
      headers: { authorization: `Bearer ${request.token}`, ...(isUpload && { 'reeve-permit': request.permit }) },
      timeout: silenceMsMax,
      agent,
      signal,
      ...(this.#tls && (await toHistoryTlsOptions(this.#tls))),
    };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = http.request(`${address}/v1/namespaces/${request.namespace}/blobs?${query}`, options, resolve);
      sent.on('timeout', () => sent.destroy(toUnavailableError(`no response within ${silenceMsMax} ms`)));
      sent.on('error', reject).end(isUpload ? request.data : undefined);
    });
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const data of response as AsyncIterable<Buffer>) {
      bytes += data.length;
      if (bytes > VALUE_BYTES_MAX) throw toUnavailableError('the response is too large');
      chunks.push(data);
    }
    return { status: response.statusCode ?? 0, body: Buffer.concat(chunks) };
  }
}
