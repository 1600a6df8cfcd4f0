import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { ClientTls } from '@reeve/client';
import { toHistoryTlsOptions } from '../history/history-tls.ts';

export interface HostRequest {
  /** The fleet token. */
  readonly token: string;
  /** The caller's settings for the coordinators. Their CA also verifies agents and workers. */
  readonly tls: ClientTls | undefined;
  readonly signal: AbortSignal;
  readonly method?: 'GET' | 'HEAD' | 'PUT';
  readonly upload?: { readonly bytes: number; readonly chunks: Readable };
}

/**
 * Requests a log or a release from an agent or a worker. Unlike `fetch`, it takes a CA, and follows no redirect.
 *
 * @param url begins with the address that the process has registered. In `https://NAME@HOST`, its certificate must have NAME.
 */
export async function fetchFromHost(
  url: string,
  { token, tls, signal, method = 'GET', upload }: HostRequest,
): Promise<Response> {
  const target = new URL(url);
  const isSecure = target.protocol === 'https:';
  const name = decodeURIComponent(target.username);
  target.username = '';
  const { request } = isSecure ? await import('node:https') : await import('node:http');
  const security = isSecure && (await toHistoryTlsOptions({ ...tls, ...(name !== '' && { servername: name }) }));
  const headers = { authorization: `Bearer ${token}`, ...(upload && { 'content-length': upload.bytes }) };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const sent = request(target, { method, headers, signal, ...security }, resolve).on('error', reject);
    if (upload === undefined) sent.end();
    else pipeline(upload.chunks, sent).catch(reject);
  });
  return new Response(Readable.toWeb(response) as ReadableStream, {
    status: response.statusCode as number,
    headers: Object.entries(response.headers).map(([field, value]): [string, string] => [field, `${value}`]),
  });
}
