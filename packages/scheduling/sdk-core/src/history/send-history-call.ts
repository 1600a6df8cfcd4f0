import { type Backoff, backoffMs, codeOf, messageOf, tryParseJson } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import type { ClientTls } from '@reeve/client';
import type { HistoryFailure } from '@reeve/task-index';
import { toHistoryTlsOptions } from '@reeve/task-store';
import type { Call } from '../connection/call.ts';

/** A history process that responds more slowly counts as unreachable. */
const TIMEOUT_MS = 5_000;
const RESPONSE_BYTES_MAX = 128 * 1024 * 1024;
const BUSY_BACKOFF: Backoff = { baseMs: 200, factor: 2, ceilingMs: 3_000, jitter: 1 };
/** About ten seconds of waiting. */
const BUSY_TRIES_MAX = 11;

export interface HistoryCall {
  readonly url: string;
  readonly token: string;
  readonly body: object;
  readonly tls: ClientTls | undefined;
  readonly signal: AbortSignal | undefined;
}

type HistoryReply =
  | { readonly value: object }
  | { readonly failure: string; readonly isUnauthorized?: boolean; readonly isBusy?: boolean };

/** Sends a query to one history process, and repeats it while that is busy. It stops when `call` ends. */
export async function sendHistoryCall(request: HistoryCall, call: Call): Promise<HistoryReply | undefined> {
  for (let tries = 1; ; tries += 1) {
    call.check();
    const reply = await call.until(sendOnce(request));
    if (reply === undefined || 'value' in reply || !reply.isBusy || tries === BUSY_TRIES_MAX) return reply;
    await call.pause(backoffMs(BUSY_BACKOFF, tries, Math.random));
  }
}

/** Never rejects. It avoids `fetch`, which takes no CA certificate. */
async function sendOnce(call: HistoryCall): Promise<HistoryReply> {
  const timeout = timeoutSignal(TIMEOUT_MS);
  try {
    const { status, data } = await post(call, call.signal ? AbortSignal.any([call.signal, timeout]) : timeout);
    const value = tryParseJson(data);
    if (typeof value !== 'object' || value === null) return { failure: `invalid response with status ${status}` };
    if (status === 200) return { value };
    const { message, busy } = value as HistoryFailure;
    const failure = `${message}`.slice(0, 200).replace(/\.$/, '');
    return { failure, isUnauthorized: status === 401, isBusy: busy === true };
  } catch (error) {
    if (timeout.aborted) return { failure: `no response within ${TIMEOUT_MS} ms` };
    return { failure: messageOf(error).slice(0, 200) || (codeOf(error) ?? 'connection failed') };
  }
}

async function post({ url, token, body, tls }: HistoryCall, signal: AbortSignal) {
  const { request } = url.startsWith('https:') ? await import('node:https') : await import('node:http');
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  // A pooled connection could belong to a history process that has restarted.
  const options = { method: 'POST', headers, signal, agent: false, ...(tls && (await toHistoryTlsOptions(tls))) };
  const response = await new Promise<import('node:http').IncomingMessage>((resolve, reject) => {
    request(url, options, resolve).on('error', reject).end(JSON.stringify(body));
  });
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const data of response as AsyncIterable<Buffer>) {
    bytes += data.length;
    if (bytes > RESPONSE_BYTES_MAX) return { status: response.statusCode, data: null };
    chunks.push(data);
  }
  return { status: response.statusCode, data: Buffer.concat(chunks) };
}
