import { LAST_EVENT_SUFFIX } from '@reeve/tasks';
import { ReeveError, type ReeveErrorCode } from '../reeve-error.ts';
import { HEARTBEAT_MS } from '../streams/stream-response.ts';
import type { FollowedEvent, StateEventOptions, StreamOptions } from '../streams/stream-types.ts';
import { Deadline } from './deadline.ts';
import { Exchange } from './exchange.ts';
import { Failure, readJson, toNetworkFailure } from './failure.ts';
import { SILENCE_MS, type Transport, type Tries } from './transport.ts';

/** Options for following a task. By default there is no timeout. */
export interface FollowOptions extends StreamOptions {
  /** Called when events begin to flow, and with the reason when they have stopped. */
  readonly onConnection?: ((state: 'open' | 'reconnecting', error?: ReeveError) => void) | undefined;
}

export interface EventSource {
  readonly transport: Transport;
  /** Ends in `?` or `&`. */
  readonly path: string;
  /** How long a task that does not exist is awaited. */
  readonly graceMs?: number;
}

type WireEvent = FollowedEvent | { readonly type: 'unavailable'; readonly id: string; readonly code: ReeveErrorCode };

/** Two heartbeats were missed. */
const IDLE_MS = 2 * HEARTBEAT_MS + 5_000;
/** Behind a proxy that buffers, a response arrives only when it ends, so the server is asked to end it this soon. */
const POLL_MS = 1_000;

const UNAVAILABLE: Readonly<Record<string, string>> = {
  task_unknown: 'The task does not exist.',
  not_allowed: 'The API key lacks the "reveal" right.',
  stream_expired: 'The task was deleted or archived.',
  invalid_argument: 'Only the task of a handler has streams.',
};

/** Reads the server-sent events of a task, through reconnects, each once and in order. */
export class EventFollower {
  readonly #source: EventSource;
  readonly #options: FollowOptions & StateEventOptions;
  /** The JSON of the latest event of each type that a new connection repeats. */
  readonly #latest = new Map<string, string>();
  #after: string;
  #isPolling = false;
  #connection: 'new' | 'open' | 'reconnecting' = 'new';
  #hasOpened = false;

  constructor(source: EventSource, options: FollowOptions & StateEventOptions) {
    this.#source = source;
    this.#options = options;
    // The id of the last event would get the status 204, and not that event again.
    this.#after = (options.after ?? '').replace(LAST_EVENT_SUFFIX, '');
  }

  /** Yields the events that have arrived together. */
  async *read(): AsyncGenerator<readonly FollowedEvent[], void> {
    const deadline = new Deadline(this.#options);
    const tries = this.#source.transport.startTries(deadline);
    const graceEnd = Date.now() + (this.#source.graceMs ?? 0);
    try {
      for (;;) {
        deadline.check();
        const end = yield* this.#readResponse(tries, deadline);
        if (end === 'finished') return;
        if (end === 'polled') continue;
        deadline.check();
        const { error, kind } = end;
        const isEarly = error.code === 'task_unknown' && !this.#hasOpened && Date.now() < graceEnd;
        // Some proxies answer 404 while their backend restarts.
        const isPassing = isEarly || (kind === 'foreign' && this.#hasOpened) || error.code === 'history_unavailable';
        if (isPassing || kind === 'transient') this.#report('reconnecting', error);
        await tries.fail(isPassing ? new Failure(error, { ...end, kind: 'transient' }) : end);
      }
    } finally {
      deadline.dispose();
    }
  }

  async *#readResponse(
    tries: Tries,
    deadline: Deadline,
  ): AsyncGenerator<readonly FollowedEvent[], Failure | 'finished' | 'polled'> {
    const { url } = tries;
    const exchange = new Exchange(deadline.signal);
    const wasPolling = this.#isPolling;
    const startedAt = Date.now();
    let firstAt: number | undefined;
    let partial = '';
    const types = new Set<string>();
    try {
      const request = { url, path: this.#toPath(), accept: 'text/event-stream' };
      const response = await this.#source.transport.open(request, exchange);
      if (response instanceof Failure) return response;
      if (response.status === 204) return 'finished';
      const texts = exchange.read(response, IDLE_MS);
      // The server sends its first bytes at once.
      for (let next = await exchange.within(SILENCE_MS, texts.next()); !next.done; next = await texts.next()) {
        firstAt ??= Date.now();
        const lines = next.value.split('\n');
        lines[0] = partial + lines[0];
        partial = lines.pop() ?? '';
        const batch = lines.flatMap(parseLine);
        const last = batch.at(-1);
        if (last?.type !== 'unavailable') this.#report('open');
        if (batch.length > 0 || Date.now() - firstAt > POLL_MS) tries.succeed();
        const events = batch.flatMap((event) => this.#accept(event, types));
        if (events.length > 0) yield events;
        deadline.check();
        if (last?.type === 'finished') return 'finished';
        if (last?.type === 'unavailable') return toUnavailable(last.code);
      }
      const endedAt = Date.now();
      if (firstAt !== undefined && endedAt - firstAt > POLL_MS / 2) this.#isPolling = false;
      const isPolled = wasPolling && types.has('state') && endedAt - startedAt > POLL_MS / 2;
      return isPolled ? 'polled' : toNetworkFailure('the response has ended', url);
    } catch (error) {
      if (firstAt === undefined && Date.now() - startedAt > SILENCE_MS / 2) this.#isPolling = true;
      return toNetworkFailure(error, url);
    } finally {
      exchange.close();
    }
  }

  #toPath(): string {
    const { streams = [], waits, state } = this.#options;
    const query = new URLSearchParams(streams.map((name): [string, string] => ['name', name]));
    if (this.#after !== '') query.set('lastEventId', this.#after);
    if (waits) query.set('waits', 'true');
    if (state) query.set('state', 'true');
    if (this.#isPolling) query.set('pollMs', `${POLL_MS}`);
    return `${this.#source.path}${query}`;
  }

  /** Returns what an event means for the consumer. @param types those that this response has had */
  #accept(event: WireEvent, types: Set<string>): readonly FollowedEvent[] {
    if (event.type === 'unavailable') return [];
    const { streams, state } = this.#options;
    this.#after = event.id;
    types.add(event.type);
    if (event.type === 'chunk' || event.type === 'reset')
      return event.stream === undefined || (streams?.includes(event.stream) ?? true) ? [event] : [];
    // A fresh retry may have removed the published state while there was no connection.
    const isBacklogOver = event.type === 'state' || event.type === 'finished';
    const isRemoved = isBacklogOver && !types.has('published') && this.#latest.has('published');
    const events: FollowedEvent[] = isRemoved ? [{ type: 'published', id: event.id, value: null }] : [];
    if (event.type !== 'state' || state) events.push(event);
    return events.filter(({ id: _, ...content }) => {
      const [before, json] = [this.#latest.get(content.type), JSON.stringify(content)];
      this.#latest.set(content.type, json);
      return json !== before;
    });
  }

  #report(state: 'open' | 'reconnecting', error?: ReeveError): void {
    this.#hasOpened ||= state === 'open';
    if (state === 'open' && this.#connection === 'open') return;
    this.#connection = state;
    this.#options.onConnection?.(state, error);
  }
}

/** Reeve writes each event as one `data` line that includes its id, so no general parser is needed. */
function parseLine(line: string): readonly WireEvent[] {
  const event = line.startsWith('data:') ? (readJson(line.slice(5)) as WireEvent | undefined) : undefined;
  return typeof event?.id === 'string' ? [event] : [];
}

function toUnavailable(code: ReeveErrorCode): Failure {
  const error = new ReeveError({ code }, UNAVAILABLE[code] ?? `The events of the task are unavailable (${code}).`);
  return new Failure(error, { kind: 'final', mayHaveRun: false });
}
