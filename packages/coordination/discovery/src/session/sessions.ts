import { type Backoff, codeOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { type Coordination, isFinal, type SessionState } from '@reeve/client';
import { recipeError } from '@reeve/recipes';

const backoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

/** Error codes that a retry cannot fix. */
const PERMANENT_CODES: ReadonlySet<string | undefined> = new Set(['auth_failed', 'invalid_argument']);

/**
 * The client of a registration, view or picker. With a plain client, it ends when the session ends. With `Sessions`, it
 * continues in the next session.
 */
export type ClientSource = Coordination | Sessions;

/** A component that continues its work in each new session. */
export interface SessionSubscriber {
  /** The component's znode path, for error messages. */
  readonly path: string;
  /** Called with the client of each session. */
  begin(client: Coordination): void;
  /** Called when there will be no further session. */
  over(cause: unknown): void;
}

/**
 * Opens a new session whenever the current one expires, and moves registrations, views and pickers to it. It owns the
 * clients: `close` closes the current one.
 *
 * @example
 * const sessions = await Sessions.open(() => connect({ servers: '127.0.0.1:2181' }));
 * const registration = new Registration(sessions, { service: 'api', address: '10.0.0.7', port: 8080 });
 */
export class Sessions {
  readonly #open: () => Promise<Coordination>;
  readonly #subscribers = new Set<SessionSubscriber>();
  readonly #closed = new AbortController();
  #client: Coordination;
  #unsubscribe: () => void = () => undefined;
  /** Set once there will be no further session. `cause` is undefined for an ordinary close. */
  #end: { readonly cause: unknown } | undefined;

  private constructor(open: () => Promise<Coordination>, client: Coordination) {
    this.#open = open;
    this.#client = client;
    this.#monitor(client);
  }

  /** Opens the first session and throws if that fails. Later sessions are retried with backoff. */
  static async open(open: () => Promise<Coordination>): Promise<Sessions> {
    return new Sessions(open, await open());
  }

  /** The current client. Between sessions, the previous one. */
  get client(): Coordination {
    return this.#client;
  }

  /** Calls `subscriber.begin` for the current session and each later one. Returns a function that unsubscribes. */
  subscribe(subscriber: SessionSubscriber): () => void {
    if (this.#end !== undefined) notifyEnded(subscriber, this.#end.cause);
    else {
      this.#subscribers.add(subscriber);
      if (!isFinal(this.#client.state)) subscriber.begin(this.#client);
    }
    return () => this.#subscribers.delete(subscriber);
  }

  /** Closes the current session and opens no more. Components that still use it become `lost`. Idempotent. */
  async close(): Promise<void> {
    this.#closed.abort();
    this.#unsubscribe();
    this.#finish();
    await this.#client.close();
  }

  #monitor(client: Coordination): void {
    this.#unsubscribe = client.onSession(({ to }) => this.#changed(to));
    // The session may have ended before the listener was added.
    this.#changed(client.state);
  }

  #changed(state: SessionState): void {
    if (!isFinal(state)) return;
    this.#unsubscribe();
    if (state === 'expired') this.#renew();
    else this.#finish();
  }

  #renew(): void {
    const onError = (error: unknown) => {
      if (PERMANENT_CODES.has(codeOf(error))) throw error;
    };
    retry(this.#open, { backoff, signal: this.#closed.signal, onError }).then(
      (client) => this.#switchTo(client),
      (error) => this.#finish(error),
    );
  }

  #switchTo(client: Coordination): void {
    this.#client = client;
    if (this.#closed.signal.aborted) {
      // Closed while connecting. If this close fails, the session times out.
      client.close().catch(() => undefined);
      return;
    }
    this.#monitor(client);
    for (const subscriber of [...this.#subscribers]) subscriber.begin(client);
  }

  #finish(cause?: unknown): void {
    if (this.#end !== undefined) return;
    this.#end = { cause };
    const subscribers = [...this.#subscribers];
    this.#subscribers.clear();
    for (const subscriber of subscribers) notifyEnded(subscriber, cause);
  }
}

function notifyEnded(subscriber: SessionSubscriber, cause: unknown): void {
  subscriber.over(cause ?? recipeError('session_over', subscriber.path));
}

/** Calls `subscriber.begin` for each session of `source`. Returns a function that unsubscribes. */
export function followSessions(source: ClientSource, subscriber: SessionSubscriber): () => void {
  if (source instanceof Sessions) return source.subscribe(subscriber);
  const over = () => notifyEnded(subscriber, undefined);
  if (isFinal(source.state)) {
    over();
    return () => undefined;
  }
  const unsubscribe = source.onSession(({ to }) => {
    if (isFinal(to)) over();
  });
  subscriber.begin(source);
  return unsubscribe;
}
