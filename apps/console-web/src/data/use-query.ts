import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { BACKGROUND_REFRESH, RequestError, request } from './api.ts';
import { findOutage, updateCount } from './live.ts';
import { reconnectDelayMs } from './reconnect.ts';
import { authState, may } from './session.ts';
import { Store, useStore } from './store.ts';

/** The state of a read. Only a ready one has data, so a page cannot show a missing response as an empty one. */
export type Read<T> = { readonly is: 'ready'; readonly data: T } | Unready;
export type Unready = { readonly is: 'pending' } | { readonly is: 'failed'; readonly error: RequestError };

/** When to read again: on live updates, never, or when this number changes, such as the time at which a task finished. */
export type Follow = 'news' | 'once' | number;

/** The errors of the reads on the page. */
export const readErrors = new Store<readonly RequestError[]>([]);
export const reloadCount = new Store(0);

/** Caches responses, so that navigating back renders immediately. */
const cache = new Map<string, Read<unknown>>();
authState.follow(() => cache.clear());
const CACHE_SIZE_MAX = 50;
const REFETCH_INTERVAL_MS = 1_000;
const PENDING = { is: 'pending' } as const;

/** Repeats every read on the page, bypassing the server's cache. */
export function reloadReads(): void {
  reloadCount.set(reloadCount.value + 1);
}

/** Fetches a path and keeps it current. Without a path, the read stays pending. */
export function useQuery<T>(path: string | undefined, follow: Follow = 'news'): Read<T> {
  const [latest, setLatest] = useState<{ readonly path: string; readonly read: Read<unknown> }>();
  const reloads = useStore(reloadCount);
  const read = path === undefined ? PENDING : latest?.path === path ? latest.read : (cache.get(path) ?? PENDING);
  useEffect(() => {
    if (path === undefined) return;
    let hasData = read.is === 'ready';
    return poll(path, follow, (next) => {
      // The offline banner dates the data.
      if (hasData && isTransient(next) && findOutage()) return;
      hasData = next.is === 'ready';
      remember(path, next);
      setLatest({ path, read: next });
    });
  }, [path, follow, reloads]);
  // A 404 is an answer, which the page that expects it explains.
  useListed(readErrors, read.is === 'failed' && read.error.problem.status !== 404 ? read.error : undefined);
  return read as Read<T>;
}

/** Like `useQuery`, for a route about the whole cluster. It stays pending for a user who reads only some queues. */
export function useClusterQuery<T>(path: string): Read<T> {
  return useQuery<T>(may('read') ? path : undefined);
}

/** Keeps an error in a list while the component is mounted. */
export function useListed(list: Store<readonly RequestError[]>, error: RequestError | undefined): void {
  useLayoutEffect(() => {
    if (error === undefined) return;
    list.set([...list.value, error]);
    return () => list.set(list.value.toSpliced(list.value.indexOf(error), 1));
  }, [error]);
}

/** Reads until the returned function is called: at most once a second, and with a backoff after a transient failure. */
function poll(path: string, follow: Follow, onRead: (read: Read<unknown>) => void): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined;
  let unfollow = () => {};
  let [isStopped, failures] = [false, 0];
  const stopWaiting = () => {
    clearTimeout(timer);
    unfollow();
  };
  const refresh = () => {
    stopWaiting();
    void load(BACKGROUND_REFRESH);
  };
  const load = async (init: RequestInit) => {
    const updates = updateCount.value;
    const read = await request(path, init).then(
      (data): Read<unknown> => ({ is: 'ready', data }),
      (error): Read<unknown> => ({ is: 'failed', error: error instanceof RequestError ? error : new RequestError({}) }),
    );
    if (isStopped) return;
    onRead(read);
    failures = isTransient(read) ? failures + 1 : 0;
    if (follow !== 'news' && failures === 0) return;
    // Each repeat of a refused request would be another refusal in the audit log.
    if (read.is === 'failed' && read.error.problem.status === 403) return;
    timer = setTimeout(() => {
      if (updateCount.value !== updates) return refresh();
      unfollow = updateCount.follow(refresh);
      if (failures > 0) timer = setTimeout(refresh, reconnectDelayMs(failures - 1));
    }, REFETCH_INTERVAL_MS);
  };
  void load({});
  return () => {
    isStopped = true;
    stopWaiting();
  };
}

function isTransient(read: Read<unknown>): boolean {
  if (read.is !== 'failed') return false;
  const { status } = read.error.problem;
  return status === undefined || status === 429 || status >= 500;
}

function remember(path: string, read: Read<unknown>): void {
  cache.delete(path);
  if (read.is === 'ready') cache.set(path, read);
  const [oldest] = cache.keys();
  if (cache.size > CACHE_SIZE_MAX && oldest !== undefined) cache.delete(oldest);
}
