import { useEffect, useRef, useState } from 'preact/hooks';
import { BACKGROUND_REFRESH, RequestError, request } from './api.ts';
import { updateCount } from './live.ts';
import { authState, may } from './session.ts';

/** The last successful response and the current error, if any. */
export interface Answer<T> {
  readonly data: T | undefined;
  readonly loadError: RequestError | undefined;
  readonly reload: () => void;
}

/** Caches responses, so that navigating back renders immediately. */
const cache = new Map<string, unknown>();
authState.follow(() => cache.clear());
const CACHE_SIZE_MAX = 50;
const REFETCH_INTERVAL_MS = 1_000;

/** Fetches a path and refetches it on live updates. The previous data stays until the new response arrives. */
export function useQuery<T>(path: string | undefined, follow: 'news' | 'once' = 'news'): Answer<T> {
  const [, rerender] = useState({});
  const state = useRef<{ path: string | undefined; data?: T | undefined; loadError?: RequestError | undefined }>({
    path,
  });
  const load = useRef(() => {});
  useEffect(() => {
    if (state.current.path !== path) state.current = { path };
    if (path === undefined) return;
    const own = state.current;
    let [isStale, isBusy, isWanted] = [false, false, false];
    /** The first request, and the one after a local change, must not be served from the server's cache. */
    let how: RequestInit = {};
    const reload = async () => {
      isWanted = isBusy;
      if (isBusy || isStale) return;
      isBusy = true;
      const init = how;
      how = BACKGROUND_REFRESH;
      try {
        const data = await request<T>(path, init);
        // A late response must not replace that of a newer request.
        if (isStale) return;
        remember(path, data);
        Object.assign(own, { data, loadError: undefined });
      } catch (error) {
        own.loadError = error instanceof RequestError ? error : new RequestError({});
      }
      if (isStale) return;
      rerender({});
      setTimeout(() => {
        isBusy = false;
        if (isWanted) void reload();
      }, REFETCH_INTERVAL_MS);
    };
    load.current = () => {
      how = {};
      void reload();
    };
    void reload();
    // Each repeat of a refused request would be another refusal in the audit log.
    const refresh = () => void (own.loadError?.problem.status === 403 || reload());
    const unfollow = follow === 'news' ? updateCount.follow(refresh) : () => {};
    return () => {
      isStale = true;
      unfollow();
    };
  }, [path, follow]);
  // A page may show more responses than the cache holds, so each query also keeps its own.
  const { data, loadError } = state.current.path === path ? state.current : {};
  return {
    data: path === undefined ? undefined : ((cache.get(path) as T | undefined) ?? data),
    loadError,
    reload: () => load.current(),
  };
}

/** Like `useQuery`, for a route about the whole cluster. A user who reads only some queues gets no data and no error. */
export function useClusterQuery<T>(path: string): Answer<T> {
  return useQuery<T>(may('read') ? path : undefined);
}

function remember(path: string, answer: unknown): void {
  cache.delete(path);
  cache.set(path, answer);
  const [oldest] = cache.keys();
  if (cache.size > CACHE_SIZE_MAX && oldest !== undefined) cache.delete(oldest);
}
