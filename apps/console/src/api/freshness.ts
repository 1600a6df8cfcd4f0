import { SHARED_SECONDS } from '../cache/shared-reads.ts';
import type { RequestContext } from './route.ts';

/** OpenAPI description of the header that enables shared reads. */
export const SHARED_HEADER = {
  'Cache-Control': `Send max-age=${SHARED_SECONDS} to accept a response up to ${SHARED_SECONDS} seconds old. Such requests share one coordinator read.`,
};

/** Reads the acceptable response age from the `Cache-Control` request header (RFC 9111, 5.2.1.1). */
export function parseFreshness(cacheControl = ''): RequestContext['freshness'] {
  const [, seconds = 0] = /(?:^|,)\s*max-age="?(\d+)/i.exec(cacheControl) ?? [];
  return Number(seconds) >= SHARED_SECONDS && !/no-cache/i.test(cacheControl) ? 'recent' : 'now';
}

/** Reads from the coordinator, sharing the read if the caller allows it. @param name the cache key */
export function readShared<T>(
  { state: { shared }, freshness, signal }: Pick<RequestContext, 'state' | 'freshness' | 'signal'>,
  name: string,
  read: (options: { readonly signal?: AbortSignal }) => Promise<T>,
): Promise<T> {
  // No signal: other callers may still need the result after this one disconnects.
  if (freshness === 'recent') return shared.get(name, () => read({}), performance.now());
  // Drop the shared copy, so that this caller never sees older data afterwards.
  shared.forget(name);
  return read({ signal });
}
