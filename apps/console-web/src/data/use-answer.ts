import { useEffect, useRef, useState } from 'preact/hooks';
import { AGAIN, ask, Refusal } from './api.ts';
import { news } from './live.ts';

/** What the API said last, and why it says nothing now. */
export interface Answer<T> {
  readonly data: T | undefined;
  readonly refusal: Refusal | undefined;
  readonly reload: () => void;
}

/** Answers are kept, so that going back shows at once what was there. */
const kept = new Map<string, unknown>();
const KEPT_MAX = 50;
const PAUSE_MS = 1_000;

/** Asks for a path, unless there is none, and again when there is news. What was there stays until the new answer has come. */
export function useAnswer<T>(path: string | undefined, follow: 'news' | 'once' = 'news'): Answer<T> {
  const [, draw] = useState({});
  const state = useRef<{ path: string | undefined; refusal?: Refusal | undefined }>({ path });
  const load = useRef(() => {});
  useEffect(() => {
    state.current = { path };
    if (path === undefined) return;
    let [isOver, isBusy, isWanted] = [false, false, false];
    /** At first, and after somebody has changed something here, only what is read now will do. */
    let how: RequestInit = {};
    const reload = async () => {
      isWanted = isBusy;
      if (isBusy || isOver) return;
      isBusy = true;
      const init = how;
      how = AGAIN;
      try {
        keep(path, await ask<T>(path, init));
        state.current.refusal = undefined;
      } catch (error) {
        state.current.refusal = error instanceof Refusal ? error : new Refusal({});
      }
      if (isOver) return;
      draw({});
      setTimeout(() => {
        isBusy = false;
        if (isWanted) void reload();
      }, PAUSE_MS);
    };
    load.current = () => {
      how = {};
      void reload();
    };
    void reload();
    const unfollow = follow === 'news' ? news.follow(() => void reload()) : () => {};
    return () => {
      isOver = true;
      unfollow();
    };
  }, [path, follow]);
  const refusal = state.current.path === path ? state.current.refusal : undefined;
  return {
    data: path === undefined ? undefined : (kept.get(path) as T | undefined),
    refusal,
    reload: () => load.current(),
  };
}

function keep(path: string, answer: unknown): void {
  kept.delete(path);
  kept.set(path, answer);
  const [oldest] = kept.keys();
  if (kept.size > KEPT_MAX && oldest !== undefined) kept.delete(oldest);
}
