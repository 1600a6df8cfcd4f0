import { codeOf, messageOf, tryParseJson } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import type { ClientTls } from '@reeve/client';
import type { HistoryFailure } from '@reeve/task-index';
import { toHistoryTlsOptions } from '@reeve/task-store';

/** A history process that responds more slowly counts as unreachable. */
const TIMEOUT_MS = 5_000;
const RESPONSE_BYTES_MAX = 128 * 1024 * 1024;

export interface HistoryCall {
  readonly url: string;
  readonly token: string;
  readonly body: object;
  readonly tls: ClientTls | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Sends one query to one history process. Never rejects. It avoids `fetch`, which takes no CA certificate. */
export async function sendHistoryCall(
  call: HistoryCall,
): Promise<{ readonly value: object } | { readonly failure: string; readonly isUnauthorized?: boolean }> {
  const timeout = timeoutSignal(TIMEOUT_MS);
  try {
    const { status, data } = await post(call, call.signal ? AbortSignal.any([call.signal, timeout]) : timeout);
    const value = tryParseJson(data);
    if (typeof value !== 'object' || value === null) return { failure: `invalid response with status ${status}` };
    if (status === 200) return { value };
    return { failure: `${(value as HistoryFailure).message}`.slice(0, 200), isUnauthorized: status === 401 };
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
