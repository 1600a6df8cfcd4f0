import type { ChunkEvent, TaskEvent } from '@reeve/sdk';
import { useEffect, useState } from 'preact/hooks';
import { followEvents } from '../../data/reconnect.ts';
import { toMaskQuery } from '../../data/revealed.ts';

/** A task may write thousands of chunks a second. */
const RENDER_MS = 100;

export interface Streamed {
  readonly chunks: ReadonlyMap<string, readonly ChunkEvent[]>;
  readonly published?: unknown;
  readonly isUnavailable?: boolean;
  readonly isReconnecting?: boolean;
}

/** Follows the streams of a task while the page is visible, because a browser has only six connections to a server. */
export function useStreams(taskId: string): Streamed {
  const [streamed, setStreamed] = useState<Streamed>({ chunks: new Map() });
  useEffect(() => {
    const chunks = new Map<string, ChunkEvent[]>();
    const latest = { chunks, published: undefined as unknown, isUnavailable: false, isReconnecting: false };
    let after = '0';
    let stop: (() => void) | undefined;
    let timer: number | undefined;
    const render = () => {
      timer = undefined;
      setStreamed({ ...latest });
    };
    const onEvent = (event: TaskEvent | { readonly type: 'unavailable' }) => {
      latest.isUnavailable = event.type === 'unavailable';
      if (event.type === 'finished' || event.type === 'unavailable') stop?.();
      else if (event.type === 'published') latest.published = event.value;
      else {
        after = event.id;
        applyEvent(chunks, event);
      }
      timer ??= window.setTimeout(render, RENDER_MS);
    };
    const onConnection = (state: 'open' | 'lost') => {
      latest.isReconnecting = state === 'lost';
      timer ??= window.setTimeout(render, RENDER_MS);
    };
    const buildUrl = () => `/api/v1/tasks/${encodeURIComponent(taskId)}/stream?after=${after}&${toMaskQuery(taskId)}`;
    const follow = () => {
      stop?.();
      if (document.hidden) return;
      stop = followEvents({ buildUrl, onConnection, onMessage: (data) => onEvent(JSON.parse(data)) });
    };
    follow();
    document.addEventListener('visibilitychange', follow);
    return () => {
      document.removeEventListener('visibilitychange', follow);
      stop?.();
      window.clearTimeout(timer);
    };
  }, [taskId]);
  return streamed;
}

function applyEvent(chunks: Map<string, ChunkEvent[]>, event: Extract<TaskEvent, { type: 'chunk' | 'reset' }>): void {
  if (event.stream === undefined) return chunks.clear();
  const earlier = chunks.get(event.stream) ?? [];
  if (event.type === 'chunk') earlier.push(event);
  chunks.set(event.stream, event.type === 'chunk' ? earlier : earlier.filter(({ step }) => step !== event.step));
}
