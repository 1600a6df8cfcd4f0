import type { LookupAddress } from 'node:dns';
import { request as requestPlain } from 'node:http';
import { request as requestSecure } from 'node:https';
import type { LookupFunction } from 'node:net';

export interface Post {
  readonly url: URL;
  /** The checked addresses of the host. No second DNS lookup is made. */
  readonly addresses: readonly LookupAddress[];
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  readonly signal: AbortSignal;
}

interface PostResult {
  readonly status: number;
  readonly retryAfter: string | undefined;
}

/** Posts a webhook without following redirects. The response body is discarded. */
export function postMessage({ url, addresses, headers, body, signal }: Post): Promise<PostResult> {
  const request = url.protocol === 'https:' ? requestSecure : requestPlain;
  const lookup: LookupFunction = (_host, { all }, answer) => {
    const [{ address, family } = { address: '', family: 0 }] = addresses;
    if (all === true) answer(null, [...addresses]);
    else answer(null, address, family);
  };
  return new Promise((resolve, reject) => {
    const length = Buffer.byteLength(body);
    const all = { 'content-type': 'application/json', 'content-length': length, 'user-agent': 'reeve', ...headers };
    const sent = request(url, { method: 'POST', headers: all, lookup, signal, agent: false }, (response) => {
      resolve({ status: response.statusCode ?? 0, retryAfter: response.headers['retry-after'] });
      response.destroy();
    });
    sent.on('error', reject);
    sent.end(body);
  });
}
