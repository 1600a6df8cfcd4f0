import { type Backoff, backoffMs, codeOf } from '@reeve/base';
import type { Coordination, RequestOptions, SessionState } from '@reeve/client';
import { type GuardedOptions, RunGuard } from '@reeve/task-store';
import { Call, type CallOptions, type Obstacle } from './call.ts';
import { translateError } from './translate-error.ts';

/** What a link is made of. */
export interface ReconnectingClientOptions {
  /** A client that somebody else closes; `open` is asked when it is gone. */
  readonly client?: Coordination;
  /** Makes a client; rejects with `unreachable` when no server answers in time. */
  readonly open: () => Promise<Coordination>;
  /** Where `open` connects to, for messages. */
  readonly connect: string;
  /** The namespace, for messages. */
  readonly root?: string;
  /** The deadline of an operation that names none, milliseconds. */
  readonly timeoutMs: number;
}

const backoff: Backoff = { baseMs: 20, factor: 2, ceilingMs: 1_000, jitter: 0.5 };

/**
 * What may be tried again: the connection or the session went, the server asks for patience, or a request took too long
 * for an operation that has time left.
 */
const passing: ReadonlySet<string> = new Set([
  'deadline_exceeded',
  'connection_loss',
  'session_expired',
  'session_moved',
  'unknown_session',
  'client_closed',
  'operation_timeout',
  'request_timeout',
  'throttled_op',
  'not_read_only',
  'unreachable',
]);

/**
 * A client that is made anew when its session is lost. The SDK owns no ephemerals, and each of its operations is
 * idempotent, so one that met the loss of a connection or of a session is simply tried again, until its deadline.
 */
export class ReconnectingClient {
  readonly #options: ReconnectingClientOptions;
  readonly #closing = new AbortController();
  #client: Coordination | undefined;
  #opening: Promise<Coordination> | undefined;

  constructor(options: ReconnectingClientOptions) {
    this.#options = options;
    this.#client = options.client;
  }

  /** Makes the first client, without a second try: a wrong address should be known at once. */
  async open(): Promise<void> {
    try {
      await this.#live();
    } catch (error) {
      throw translateError(error, this.#options.connect, this.#options.root);
    }
  }

  /** Runs `work` with a live client, again and again until it is answered or its deadline has passed. */
  async run<T>(
    work: (client: Coordination, options: RequestOptions, call: Call) => Promise<T>,
    options: CallOptions = {},
  ): Promise<T> {
    const call = this.call({ signal: options.signal, timeoutMs: options.timeoutMs ?? this.#options.timeoutMs });
    try {
      return await this.repeat(call, (client) => work(client, call.request, call));
    } finally {
      call.dispose();
    }
  }

  /** Like `run`, for a change of tasks: a repetition after a lost reply never applies to a later run. */
  runGuarded<T>(
    work: (client: Coordination, options: GuardedOptions) => Promise<T>,
    options?: CallOptions,
  ): Promise<T> {
    const guard = new RunGuard();
    return this.run((client, request) => work(client, { ...request, guard }), options);
  }

  /** Starts an operation of several steps; its owner disposes of it. */
  call(options: CallOptions): Call {
    return new Call(options, this.#closing.signal);
  }

  /** Like `run`, as one step of a longer operation. */
  async repeat<T>(call: Call, work: (client: Coordination) => Promise<T>): Promise<T> {
    for (let failures = 1; ; failures += 1) {
      try {
        call.check();
        return await work(await this.#live());
      } catch (error) {
        if (!passing.has(codeOf(error) ?? '')) throw this.#final(error, call);
        await call.pause(backoffMs(backoff, failures, Math.random));
        call.check(this.#obstacle(error));
      }
    }
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#opening?.catch(() => undefined);
    if (this.#options.client === undefined) await this.#client?.close();
  }

  /** A request that the client gave up at the end of our operation failed because of that. */
  #final(error: unknown, call: Call): unknown {
    if (codeOf(error) === 'aborted') call.check(this.#obstacle(error));
    return translateError(error, this.#options.connect, this.#options.root);
  }

  #obstacle(error: unknown): Obstacle {
    const { connect } = this.#options;
    const cause = translateError(error, connect);
    if (codeOf(error) === 'not_read_only') {
      return { what: `the coordinators at ${connect} take no writes; one may have no space on its disk`, cause };
    }
    const isConnected = this.#client?.state === 'connected';
    return { what: isConnected ? `${connect} has not answered` : `no coordinator serves at ${connect}`, cause };
  }

  /** The present client; one new client, however many operations have found the old one dead. */
  async #live(): Promise<Coordination> {
    if (this.#client !== undefined && isLive(this.#client.state)) return this.#client;
    this.#opening ??= this.#renew().finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  async #renew(): Promise<Coordination> {
    const client = await this.#options.open();
    this.#client = client;
    if (this.#closing.signal.aborted) await client.close();
    return client;
  }
}

/** Whether a client in this state can serve, now or later. */
export function isLive(state: SessionState): boolean {
  return state === 'connecting' || state === 'connected' || state === 'suspended';
}
