import { type Backoff, backoffMs } from '@reeve/base';
import type { CallOptions } from '../connection/call.ts';
import { ReeveError } from '../reeve-error.ts';
import { Deadline } from './deadline.ts';
import { Exchange } from './exchange.ts';
import { Failure, readJson, toNetworkFailure, toResponseFailure, withFacts } from './failure.ts';

/** Where requests go, and with which credentials. */
export interface Target {
  /** Equivalent addresses. A request's path is appended to one. */
  readonly urls: readonly string[];
  readonly fetch?: typeof fetch | undefined;
  /** Returns the options of the next try. */
  readonly prepare: () => Promise<RequestInit & { readonly headers: Headers }>;
  /** Drops credentials that were rejected. Absent if there is no way to get others. */
  readonly renew?: (() => void) | undefined;
  /** The default timeout of operations. */
  readonly timeoutMs?: number | undefined;
}

export interface HttpRequest {
  readonly path: string;
  /** Default: GET. */
  readonly method?: 'POST' | 'PUT';
  /** JSON text. */
  readonly body?: string;
  /** How long the console may hold the request. */
  readonly waitMs?: number;
  /** Set if it changes something. It must be safe to repeat. */
  readonly isWrite?: boolean;
  /** Makes a write safe to repeat. */
  readonly key?: string;
  /** Returns the response for a final failure that an earlier try of the same request can have caused. */
  readonly recover?: (failure: Failure) => object | undefined;
}

const TIMEOUT_MS = 30_000;
/** A console that is silent for this long counts as down, so that the deadline leaves time for another. */
export const SILENCE_MS = 10_000;
/** `fetch` does not report the progress of an upload, so a large body gets the time that a slow link needs. */
const UPLOAD_CHARACTERS_PER_MS = 128;
const ERROR_LENGTH_MAX = 65_536;
const BACKOFF: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.5 };
/** A console learns of a new key of tokens within a second, which this many tries outlast. */
const RENEWALS_MAX = 5;

/** Sends requests, and repeats them at the next address until their deadline. */
export class Transport {
  readonly #target: Target;
  /** The address that has answered last. */
  #current = 0;

  constructor(target: Target) {
    this.#target = target;
  }

  /** Returns the JSON of the response. @throws ReeveError */
  async call<T>(request: HttpRequest, { signal, timeoutMs }: CallOptions = {}): Promise<T> {
    const defaultMs = (this.#target.timeoutMs ?? TIMEOUT_MS) + toUploadMs(request);
    const deadline = new Deadline({ signal, timeoutMs: timeoutMs ?? defaultMs });
    try {
      return await this.repeat<T>(request, deadline);
    } finally {
      deadline.dispose();
    }
  }

  /** Like `call`, as one of several requests of an operation. */
  async repeat<T>(request: HttpRequest, deadline: Deadline): Promise<T> {
    const tries = this.startTries(deadline);
    let mayHaveRun = false;
    try {
      for (;;) {
        deadline.check();
        const result = await this.#tryOnce(request, tries.url, deadline);
        if (!(result instanceof Failure)) return result as T;
        const recovered = mayHaveRun && request.recover?.(result);
        if (recovered) return recovered as T;
        mayHaveRun ||= result.mayHaveRun;
        await tries.fail(result);
      }
    } catch (error) {
      if (!(request.isWrite && mayHaveRun && error instanceof ReeveError)) throw error;
      throw withFacts(error, { outcomeUnknown: true }, `${error.message} The request may have taken effect.`);
    }
  }

  startTries(deadline: Deadline): Tries {
    const { urls, renew } = this.#target;
    let at = this.#current;
    let failures = 0;
    let renewals = 0;
    let notBefore = 0;
    const fail = async ({ kind, error }: Failure) => {
      deadline.check();
      if (kind === 'unauthorized' && renew !== undefined && renewals++ < RENEWALS_MAX) renew();
      else if (kind !== 'transient') throw error;
      deadline.obstacle = error;
      at = this.#current = (at + 1) % urls.length;
      notBefore = Math.max(notBefore, Date.now() + (error.facts.retryAfterMs ?? 0));
      failures += 1;
      if (failures % urls.length > 0) return;
      // The backoff also spreads the clients that got the same Retry-After.
      const pauseMs = backoffMs(BACKOFF, failures / urls.length, Math.random);
      await deadline.pause(Math.max(0, notBefore - Date.now()) + pauseMs);
    };
    return {
      get url() {
        return urls[at] as string;
      },
      fail,
      succeed() {
        failures = renewals = 0;
        deadline.obstacle = undefined;
      },
    };
  }

  /** Returns a successful response of this media type, or 204. The caller reads its body through the exchange. */
  async open(
    request: HttpRequest & { readonly url: string; readonly accept: string },
    exchange: Exchange,
  ): Promise<Response | Failure> {
    const { url, path, method = 'GET', body, waitMs = 0, accept, key } = request;
    const { prepare, fetch: send = fetch } = this.#target;
    const init = await exchange.within(SILENCE_MS, prepare()).catch((cause: unknown) => {
      if (cause instanceof Failure) return cause;
      const error = new ReeveError({ code: 'unreachable' }, `Cannot get the credentials: ${cause}`, { cause });
      return new Failure(error, { kind: 'transient', mayHaveRun: false });
    });
    if (init instanceof Failure) return init;
    init.headers.set('accept', accept);
    if (key) init.headers.set('idempotency-key', key);
    if (body !== undefined) init.headers.set('content-type', 'application/json');
    // A followed redirect would turn a write into a read, whose success means nothing.
    const options = { ...init, method, body: body ?? null, redirect: 'manual', signal: exchange.signal } as const;
    const response = await exchange.within(SILENCE_MS + waitMs + toUploadMs(request), send(`${url}${path}`, options));
    const isExpected = response.ok && response.headers.get('content-type')?.startsWith(accept);
    if (isExpected || response.status === 204) return response;
    return toResponseFailure(response, await exchange.readAll(response, SILENCE_MS, ERROR_LENGTH_MAX), url);
  }

  async #tryOnce(request: HttpRequest, url: string, deadline: Deadline): Promise<object | Failure> {
    const exchange = new Exchange(deadline.signal);
    try {
      const response = await this.open({ ...request, url, accept: 'application/json' }, exchange);
      if (response instanceof Failure) return response;
      const value = readJson(await exchange.readAll(response, SILENCE_MS));
      return typeof value === 'object' && value !== null ? value : toNetworkFailure('the response is incomplete', url);
    } catch (error) {
      return toNetworkFailure(error, url);
    } finally {
      exchange.close();
    }
  }
}

/** The tries of one operation. */
export interface Tries {
  /** The address of the next try. */
  readonly url: string;
  /** Moves to the next address, and waits once all have failed. @throws ReeveError if another try is useless */
  fail(failure: Failure): Promise<void>;
  /** Resets the backoff. */
  succeed(): void;
}

function toUploadMs({ body = '' }: HttpRequest): number {
  return Math.floor(body.length / UPLOAD_CHARACTERS_PER_MS / 1_000) * 1_000;
}
