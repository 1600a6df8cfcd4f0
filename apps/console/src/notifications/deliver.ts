import type { LookupAddress } from 'node:dns';
import { request as requestPlain } from 'node:http';
import { request as requestSecure } from 'node:https';
import type { LookupFunction } from 'node:net';
import { CodedError } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import { isNotifyUrl, listWebhookSecrets, type WebhookKeys } from '@reeve/sdk/following';
import { DoNotRetry } from '@reeve/sdk-core/handlers';
import type { NoticeEvent } from '@reeve/tasks';
import * as z from 'zod';
import { type AddressGuard, AddressRefusedError } from './address-guard.ts';
import { escapeChatText } from './chat-text.ts';
import { parseRetryAfter, type Throttles } from './retry-after.ts';
import { signedHeaders } from './signature.ts';

const TIMEOUT_MS = 15_000;
/** The receiver has unsubscribed. */
const GONE = 410;
const TOO_MANY_REQUESTS = 429;

/** The receiver responded with a status other than 2xx. */
class DeliveryError extends CodedError<{ readonly code: 'not_taken'; readonly status: number }> {}

const notice = z.object({
  to: z.string().refine(isNotifyUrl),
  event: z.looseObject({ type: z.string(), timestamp: z.string(), text: z.string().exactOptional() }),
});

export interface Sender {
  readonly guard: AddressGuard;
  readonly throttles: Throttles;
  readonly keys: () => Promise<WebhookKeys>;
}

/** One webhook delivery. */
export interface Message {
  readonly to: string;
  readonly event: Pick<NoticeEvent, 'type' | 'timestamp'> & { readonly text?: string };
  /** Stays the same across retries, so that receivers can deduplicate. */
  readonly id: string;
  readonly signal: AbortSignal;
}

/** Parses the payload of a notification task. @throws DoNotRetry */
export function parseMessage(payload: unknown): Pick<Message, 'to' | 'event'> {
  const parsed = notice.safeParse(payload);
  if (parsed.success) return parsed.data;
  throw new DoNotRetry(`Invalid notification payload: ${z.prettifyError(parsed.error)}`);
}

/**
 * Delivers a webhook. Errors name only the host, because the URL may contain a secret.
 *
 * @throws DoNotRetry if a retry cannot succeed
 */
export async function deliver(
  sender: Sender,
  { to, event, id, signal }: Message,
): Promise<{ readonly status: number }> {
  const url = new URL(to);
  if (sender.throttles.remainingMs(to, Date.now()) > 0)
    throw new DeliveryError(
      { code: 'not_taken', status: TOO_MANY_REQUESTS },
      `${url.host} has asked for a pause with Retry-After`,
    );
  const addresses = await sender.guard.resolveAllowed(url).catch((error: unknown) => {
    throw error instanceof AddressRefusedError ? new DoNotRetry(error.message) : error;
  });
  const body = JSON.stringify({ ...event, ...(event.text !== undefined && { text: escapeChatText(event.text) }) });
  const timestamp = Math.floor(Date.now() / 1_000);
  const headers = signedHeaders({ id, timestamp, body }, listWebhookSecrets(await sender.keys(), to, Date.now()));
  const until = AbortSignal.any([signal, timeoutSignal(TIMEOUT_MS)]);
  const { status, retryAfter } = await postMessage({ url, addresses, headers, body, signal: until });
  if (status >= 200 && status < 300) return { status };
  const message = `${url.host} responded with status ${status}`;
  if (status === GONE) throw new DoNotRetry(`${message}: the webhook no longer exists`);
  const pauseMs = parseRetryAfter(retryAfter, Date.now());
  if (pauseMs > 0) sender.throttles.add(to, Date.now() + pauseMs);
  const isRedirect = status >= 300 && status < 400;
  throw new DeliveryError(
    { code: 'not_taken', status },
    isRedirect ? `${message}: redirects are not followed` : message,
  );
}

interface Post {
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
function postMessage({ url, addresses, headers, body, signal }: Post): Promise<PostResult> {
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
