import { codeOf } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setTimeout } from '@reeve/base/timers';
import { LAST_EVENT_SUFFIX } from '@reeve/tasks';
import { findNextShutdown } from '../nextjs/next-server.ts';
import { ReeveError } from '../reeve-error.ts';
import { invalidArgument, quoteValue } from '../submit/argument-checks.ts';
import { takeEventOptions } from './event-options.ts';
import type { FollowedEvent, StateEventOptions, StreamRequest, TaskEventOptions } from './stream-types.ts';

/** Below the idle timeout of common proxies. */
export const HEARTBEAT_MS = 15_000;
const RECONNECT_MS = 1_000;
/** The id of an `unavailable` event. */
const UNAVAILABLE_ID = 'unavailable';
/** After these, the response only ends, so that the client reconnects and resumes. */
const RESUMABLE_CODES: ReadonlySet<string> = new Set(['aborted', 'closed', 'deadline_exceeded', 'history_unavailable']);

const HEADERS = {
  'content-type': 'text/event-stream; charset=utf-8',
  // Compression and nginx would hold events back.
  'cache-control': 'no-store, no-transform',
  'x-accel-buffering': 'no',
};

/** Reads the events of a task in batches. @throws ReeveError at once for invalid options */
export type ReadEvents = (options: StateEventOptions) => AsyncIterable<readonly FollowedEvent[]>;

/** Answers a request with the events of a task. Nothing is read or held until the body is. */
export function createStreamResponse(read: ReadEvents, request: StreamRequest, given: StateEventOptions): Response {
  const options = takeEventOptions(given);
  const query = new URLSearchParams(/\?([^#]*)/.exec(request?.url ?? '')?.[1]);
  // A page cannot set the header of a new EventSource. Once that reconnects by itself, its header is the later position.
  const lastId = readLastEventId(request) || query.get('lastEventId');
  // An EventSource reconnects whenever a response ends, until it gets this status.
  if (lastId === UNAVAILABLE_ID || lastId?.endsWith(LAST_EVENT_SUFFIX)) return new Response(null, { status: 204 });
  // A client that reconnects over a kept-alive connection would keep the server from closing.
  if (findNextShutdown()?.closing.aborted)
    return new Response(`retry: ${RECONNECT_MS}\n\n`, { headers: { ...HEADERS, connection: 'close' } });
  const left = new AbortController();
  try {
    const pollMs = parsePollMs(query.get('pollMs'));
    const { state = query.get('state') === 'true' } = options;
    const after = lastId || options.after;
    const batches = read({ ...options, after, state: state || pollMs !== undefined, signal: left.signal });
    return new Response(toBody(writeEvents(batches, { left, pollMs }), { left, request, options }), {
      headers: HEADERS,
    });
  } catch (error) {
    if (!(error instanceof ReeveError)) throw error;
    return Response.json({ code: error.code, message: error.message }, { status: 400 });
  }
}

function readLastEventId(request: StreamRequest): string | undefined {
  const headers = request?.headers;
  if (typeof headers !== 'object' || headers === null) {
    const message = 'streamResponse() requires the HTTP request, with its headers. In Hono, pass c.req.raw.';
    throw invalidArgument(message);
  }
  const name = 'last-event-id';
  return (typeof headers.get === 'function' ? headers.get(name) : Reflect.get(headers, name))?.toString();
}

function parsePollMs(text: string | null): number | undefined {
  if (text === null) return undefined;
  if (/^\d{1,5}$/.test(text)) return Number(text);
  throw invalidArgument(`Invalid pollMs ${quoteValue(text)}: expected up to 99999 milliseconds.`);
}

async function* writeEvents(
  batches: ReturnType<ReadEvents>,
  { left, pollMs }: { readonly left: AbortController; readonly pollMs: number | undefined },
): AsyncGenerator<string, void> {
  yield `retry: ${RECONNECT_MS}\n\n`;
  let pollEnd: ReturnType<typeof setTimeout> | undefined;
  try {
    for await (const events of batches) {
      yield events.map(formatEvent).join('');
      // The state follows the backlog, so every poll makes progress.
      if (pollMs !== undefined && events.some(({ type }) => type === 'state'))
        pollEnd ??= setTimeout(() => left.abort(), pollMs);
    }
  } catch (error) {
    const code = codeOf(error) ?? 'refused';
    if (!RESUMABLE_CODES.has(code)) yield formatEvent({ type: 'unavailable', id: UNAVAILABLE_ID, code });
  } finally {
    clearTimeout(pollEnd);
  }
}

/** The events have no SSE name, so that `onmessage` gets them all. */
function formatEvent(event: FollowedEvent | { type: 'unavailable'; id: string; code: string }): string {
  return `id: ${event.id}\ndata: ${JSON.stringify(event)}\n\n`;
}

interface BodyOptions {
  /** Aborted when the client has left or the body is complete. */
  readonly left: AbortController;
  /** Held until the end, because the signal of a collected `Request` never fires. */
  readonly request: StreamRequest;
  readonly options: TaskEventOptions;
}

function toBody(texts: AsyncGenerator<string, void>, { left, request, options }: BodyOptions): ReadableStream {
  const encoder = new TextEncoder();
  let subscriptions: readonly (() => void)[] | undefined;
  let isCancelled = false;
  const release = () => {
    left.abort();
    void texts.return();
    for (const unsubscribe of subscriptions ?? []) unsubscribe();
  };
  const pull = async (body: ReadableStreamDefaultController) => {
    // The signal of a Node.js request may fire as soon as its own body has been read.
    const signals = [
      options.signal,
      findNextShutdown()?.closing,
      typeof request.headers.get === 'function' ? (request as Request).signal : undefined,
    ];
    subscriptions ??= signals.flatMap((signal) => (signal ? [onAbort(signal, release)] : []));
    if (signals.some((signal) => signal?.aborted)) release();
    const beat = () => {
      if (!isCancelled && body.desiredSize === 0) body.enqueue(encoder.encode(':\n\n'));
      timer = setTimeout(beat, HEARTBEAT_MS);
    };
    let timer = setTimeout(beat, HEARTBEAT_MS);
    const next = await texts.next();
    clearTimeout(timer);
    if (isCancelled) return;
    if (!next.done) return body.enqueue(encoder.encode(next.value));
    release();
    body.close();
  };
  const cancel = () => {
    isCancelled = true;
    release();
  };
  return new ReadableStream({ pull, cancel }, { highWaterMark: 0 });
}
