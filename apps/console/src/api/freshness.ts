import { SHARED_SECONDS } from '../following/shared-reads.ts';
import type { Asked } from './route.ts';

/** What a call says of the header by which its reads are shared. */
export const SHARED_HEADER = {
  'Cache-Control': `max-age=${SHARED_SECONDS}: an answer that old will do, and one read serves all who say so`,
};

/** How old an answer may be, by the header `Cache-Control` of its request (RFC 9111, 5.2.1.1). */
export function freshnessOf(cacheControl = ''): Asked<unknown, unknown>['freshness'] {
  const [, seconds = 0] = /(?:^|,)\s*max-age="?(\d+)/i.exec(cacheControl) ?? [];
  return Number(seconds) >= SHARED_SECONDS && !/no-cache/i.test(cacheControl) ? 'recent' : 'now';
}

/** Reads something of the coordinators, as fresh as the caller wants it. @param name the same for the same thing */
export function readFor<T>(
  { state: { shared }, freshness, signal }: Asked<unknown, unknown>,
  name: string,
  read: (options: { readonly signal?: AbortSignal }) => Promise<T>,
): Promise<T> {
  // Others may wait for it when this caller has gone.
  if (freshness === 'recent') return shared.get(name, () => read({}), performance.now());
  // Whoever has seen this is never told something older.
  shared.forget(name);
  return read({ signal });
}
