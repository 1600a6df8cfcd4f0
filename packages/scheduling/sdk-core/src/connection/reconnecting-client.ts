import { type Backoff, backoffMs, codeOf } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { STORED_FORMS, type ValueCodec } from '@reeve/base/values';
import {
  type Client,
  ClientError,
  type ClientTls,
  type Coordination,
  type RequestOptions,
  type SessionState,
} from '@reeve/client';
import { type GuardedOptions, mayHaveHardQuota, RunGuard } from '@reeve/task-store';
import type { NodeKeyring } from '../encryption/node-cipher.ts';
import { ReeveError } from '../reeve-error.ts';
import { Call, type CallOptions, type Obstacle } from './call.ts';
import { translateError } from './translate-error.ts';

/** Gets the new client, and the last zxid that its predecessor saw, or 0 if that is unknown. It must not reject. */
type RenewalCheck = (client: Coordination, seenZxid: number) => Promise<void>;

export interface ReconnectingClientOptions {
  /** An existing client, which the caller closes. `open` is called once its session ends. */
  readonly client?: Coordination;
  /** Opens a client. Rejects with `unreachable` if no server responds in time. */
  readonly open: () => Promise<Coordination>;
  /** Replaces closing the client, if `open` returns one that other connections use too. */
  readonly release?: () => Promise<void>;
  /** The connect string, for error messages. */
  readonly connect: string;
  /** The root znode, for error messages. */
  readonly root?: string;
  /** The TLS settings of `open`, which also verify history processes. */
  readonly tls?: ClientTls | undefined;
  readonly keyring?: NodeKeyring | undefined;
  /** The default timeout of operations. */
  readonly timeoutMs: number;
}

const backoff: Backoff = { baseMs: 20, factor: 2, ceilingMs: 1_000, jitter: 0.5 };

/** Thousands of large writes can wait for a full coordinator. Repeated at once, they would delay the session's heartbeats. */
const THROTTLED_GAP_MS = 10;
const FULL_RETRY_AFTER_MS = 5_000;

/** Retryable errors: a lost connection or session, throttling, or a request timeout before the operation's deadline. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  'deadline_exceeded',
  'connection_loss',
  'session_expired',
  'session_over',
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
 * A client that is replaced when its session expires. The SDK owns no ephemeral znodes and its operations are
 * idempotent, so after a lost connection or session an operation is retried until its deadline.
 */
export class ReconnectingClient {
  /** False for Reeve's own processes, which pass encrypted values on, or decide themselves who may see them. */
  decrypts = false;
  /** Reeve's own processes carry stored forms, instead of the values of application code. */
  codec: ValueCodec = STORED_FORMS;
  readonly #options: ReconnectingClientOptions;
  readonly #closing = new AbortController();
  readonly #renewalChecks = new Set<RenewalCheck>();
  #client: Coordination | undefined;
  /** When the last scheduled retry of a throttled operation is due. */
  #throttledUntilMs = 0;
  #opening: Promise<Coordination> | undefined;

  constructor(options: ReconnectingClientOptions) {
    this.#options = options;
    this.#client = options.client;
    // Keeps the signal's event listener in place. Each of a series of calls would otherwise add and remove it.
    onAbort(this.#closing.signal, () => {});
  }

  get timeoutMs(): number {
    return this.#options.timeoutMs;
  }

  get keyring(): NodeKeyring | undefined {
    return this.#options.keyring;
  }

  get tls(): ClientTls | undefined {
    return this.#options.tls;
  }

  /** The client, if it can send a request now. Such a request is not retried. */
  get connected(): Coordination | undefined {
    return this.#client?.state === 'connected' && !this.#closing.signal.aborted ? this.#client : undefined;
  }

  /** Explains a timeout while the client is disconnected. */
  get outage(): Obstacle | undefined {
    if (this.#client?.state === 'connected') return undefined;
    return { what: `no coordinator is available at ${this.#options.connect}` };
  }

  /** Opens the first client without retrying, so that a wrong address fails fast. */
  async open(): Promise<void> {
    try {
      await this.#live();
    } catch (error) {
      throw translateError(error, this.#options.connect, this.#options.root);
    }
  }

  /** Runs `work` with a live client, and retries transient errors until the deadline. */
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

  /** Like `run`, for changing tasks. A retry after a lost reply never applies to a later run of the task. */
  runGuarded<T>(
    work: (client: Coordination, options: GuardedOptions) => Promise<T>,
    options?: CallOptions,
  ): Promise<T> {
    const guard = new RunGuard();
    return this.run((client, request) => work(client, { ...request, guard }), options);
  }

  /** Starts an operation with several steps. The caller must dispose of it. */
  call(options: CallOptions): Call {
    return new Call(options, this.#closing.signal);
  }

  /** Like `run`, as one step of a longer operation. */
  async repeat<T>(call: Call, work: (client: Coordination) => Promise<T>): Promise<T> {
    for (let failures = 1; ; failures += 1) {
      try {
        call.check();
        const client = this.#client;
        return await work(client !== undefined && isLive(client.state) ? client : await this.#awaitLive(call));
      } catch (error) {
        if (isQuotaError(error) && this.#client !== undefined)
          throw (await toCoordinatorFull(this.#client, error, call.request)) ?? this.#toFinalError(error, call);
        if (!TRANSIENT_CODES.has(codeOf(error) ?? '')) throw this.#toFinalError(error, call);
        const turnMs = codeOf(error) === 'throttled_op' ? this.#takeThrottledTurn() : 0;
        await call.pause(Math.max(turnMs, backoffMs(backoff, failures, Math.random)));
        call.check(this.#obstacle(error));
      }
    }
  }

  /** Runs `check` before any operation uses a new session. Returns a function that removes it. */
  beforeRenewal(check: RenewalCheck): () => void {
    this.#renewalChecks.add(check);
    return () => void this.#renewalChecks.delete(check);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#opening?.catch(() => undefined);
    if (this.#options.client === undefined) await this.#release();
  }

  async #release(): Promise<void> {
    await (this.#options.release?.() ?? this.#client?.close());
  }

  /** Returns the time until this operation may repeat its request. Turns are reserved for at most one timeout ahead. */
  #takeThrottledTurn(): number {
    const nowMs = performance.now();
    const waitMs = Math.min(Math.max(0, this.#throttledUntilMs - nowMs) + THROTTLED_GAP_MS, this.timeoutMs);
    this.#throttledUntilMs = nowMs + waitMs;
    return waitMs;
  }

  /** If the request was aborted because the operation ended, reports the reason for that instead. */
  #toFinalError(error: unknown, call: Call): unknown {
    if (codeOf(error) === 'aborted') call.check(this.#obstacle(error));
    return translateError(error, this.#options.connect, this.#options.root);
  }

  #obstacle(error: unknown): Obstacle {
    const { connect } = this.#options;
    const cause = translateError(error, connect);
    if (codeOf(error) === 'not_read_only') {
      return { what: `the coordinators at ${connect} are read-only; a disk may be full`, cause };
    }
    if (codeOf(error) === 'throttled_op')
      return { what: `the coordinators at ${connect} are full or overloaded`, cause };
    return { what: this.outage?.what ?? `no response from ${connect}`, cause };
  }

  /** An attempt to reconnect can take longer than the operation has. */
  async #awaitLive(call: Call): Promise<Coordination> {
    const client = await call.until(this.#live());
    if (client === undefined) call.check(this.outage);
    return client as Coordination;
  }

  /** Returns the current client. Concurrent operations share one reconnect. */
  async #live(): Promise<Coordination> {
    if (this.#client !== undefined && isLive(this.#client.state)) return this.#client;
    this.#opening ??= this.#renew().finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  async #renew(): Promise<Coordination> {
    const seenZxid = (this.#client as Partial<Client> | undefined)?.lastZxid ?? 0;
    const client = await this.#options.open();
    await Promise.all([...this.#renewalChecks].map((check) => check(client, seenZxid)));
    this.#client = client;
    if (this.#closing.signal.aborted) await this.#release();
    return client;
  }
}

/** Whether a client in this state is connected or can reconnect. */
export function isLive(state: SessionState): boolean {
  return state === 'connecting' || state === 'connected' || state === 'suspended';
}

/** Whether the error is `QuotaExceeded`, with which both a hard znode quota and a full coordinator refuse a write. */
function isQuotaError(error: unknown): error is ClientError {
  return error instanceof ClientError && error.code === 'quota_exceeded';
}

/**
 * Returns `coordinator_full` if nothing else explains the error, because no hard quota covers the path. Returns
 * undefined otherwise, and if the server does not answer.
 */
async function toCoordinatorFull(
  client: Coordination,
  cause: ClientError,
  options: RequestOptions,
): Promise<ReeveError | undefined> {
  if (await mayHaveHardQuota(client, cause.facts.path ?? '', options).catch(() => true)) return undefined;
  const advice = 'Retry later. "reeve status --check" shows the cause. To make room, drain or delete a backlog.';
  const facts = { code: 'coordinator_full', reason: cause.code, retryAfterMs: FULL_RETRY_AFTER_MS, advice } as const;
  const message =
    'The coordinator is full and refuses new work: the cluster has reached its capacity, or a disk is nearly full.';
  return new ReeveError(facts, message, { cause });
}
