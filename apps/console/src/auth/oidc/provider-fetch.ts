import { once } from 'node:events';
import { type IncomingMessage, request as requestPlain } from 'node:http';
import { request as requestSecure } from 'node:https';
import { codeOf } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import type { CustomFetch } from 'openid-client';
import { SignInError } from './sign-in-error.ts';

/** For one request, including its response. */
const TIMEOUT_MS = 10_000;
const RESPONSE_BYTES_MAX = 1024 * 1024;

export interface ProviderFetchOptions {
  /** Replaces the system's CA certificates. */
  readonly ca?: Buffer | undefined;
  readonly timeoutMs?: number | undefined;
}

/** Returns a `fetch` that is bounded in time and size, follows no redirect and can trust a private CA. */
export function createProviderFetch({ ca, timeoutMs = TIMEOUT_MS }: ProviderFetchOptions): CustomFetch {
  return async (target, { method, headers, body }) => {
    const url = new URL(target);
    const signal = timeoutSignal(timeoutMs);
    try {
      const send = url.protocol === 'https:' ? requestSecure : requestPlain;
      const request = send(url, { method, headers, signal, agent: false, ca });
      // An error after the headers also ends the response.
      request.on('error', () => {}).end(body?.toString());
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      return await toResponse(response, url);
    } catch (error) {
      if (error instanceof SignInError) throw error;
      const reason = signal.aborted ? `no response within ${timeoutMs / 1_000} s` : (codeOf(error) ?? 'network error');
      const advice = /CERT|SIGNATURE/.test(reason) ? ' For a private CA, set --oidc-ca.' : '';
      const message = `The console cannot reach the identity provider at ${url.host} (${reason}).${advice}`;
      throw new SignInError({ code: 'provider_unreachable' }, message);
    }
  };
}

async function toResponse(response: IncomingMessage, { host, pathname }: URL): Promise<Response> {
  const { statusCode: status = 500 } = response;
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > RESPONSE_BYTES_MAX)
      throw new SignInError({ code: 'provider_error' }, `The response of ${host}${pathname} is larger than 1 MiB.`);
    parts.push(part);
  }
  // OAuth reports its own errors with 400, 401 and 403.
  if (![200, 400, 401, 403].includes(status)) {
    const message = `The identity provider answered ${host}${pathname} with status ${status}.`;
    if (status >= 500 || status === 429) throw new SignInError({ code: 'provider_unreachable' }, message);
    throw new SignInError({ code: 'provider_error' }, `${message} Check --oidc-issuer.`);
  }
  const headers = Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]);
  return new Response(Buffer.concat(parts), { status, headers });
}
