import { type AuditedCall, audited } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { requireKnownOptions, takeOptions } from '@reeve/sdk-core/options/known-options';
import {
  checkRate,
  checkRateTarget,
  listRateLimits,
  type RateLimit,
  readRateLimits,
  removeRateLimit,
  setRateLimit,
} from '@reeve/sdk-core/settings/rate-settings';
import { invalidArgument, requireOptions } from '@reeve/sdk-core/submit/argument-checks';
import type { Layout, RateTarget } from '@reeve/tasks';

/** What a rate limit applies to. `key` is one key, such as `api:acme`, or a family whose keys are limited separately. */
export type RateSubject = { readonly queue: string } | { readonly handler: string } | { readonly key: string };

/** Options for changing a rate limit. */
export interface RateOptions extends CallOptions {
  /** The author, for the configuration history. Default: `sdk`. */
  readonly by?: string | undefined;
}

/** Options for setting a rate limit. */
export interface SetRateOptions extends RateOptions {
  /** How many tasks may start at once after an idle time. Default: one second's worth, and at least 1. */
  readonly burst?: number | undefined;
}

const SET_OPTIONS = {
  of: 'rates.set()',
  known: ['burst', 'by', 'signal', 'timeoutMs'] satisfies (keyof SetRateOptions)[],
};

/** Manages rate limits. They apply to all workers together. All methods are idempotent. */
export class Rates {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /**
   * Sets a rate limit, such as `10/s`, `100/m`, `5/30s` or `1000/d`. Tasks over the limit wait.
   *
   * @example
   * await reeve.rates.set({ queue: 'mail' }, '10/s', { burst: 1 });
   * await reeve.rates.set({ key: 'api' }, '100/m'); // Each `api:…` key separately.
   */
  async set(subject: RateSubject, rate: string, options: SetRateOptions = {}): Promise<RateLimit> {
    requireOptions(options, "Example: rates.set({ queue: 'mail' }, '10/s', { burst: 1 }).");
    requireKnownOptions(options, SET_OPTIONS);
    const change = { target: toTarget(subject), rate: checkRate(rate, options.burst), by: options.by ?? 'sdk' };
    return await this.#audited(
      {
        action: 'rate.set',
        call: 'rates.set()',
        object: `rate:${change.target.name}`,
        by: options.by,
        about: { ...change.target, rate },
      },
      () =>
        this.#connection.run(
          (client, request) => setRateLimit(client, this.#layout, { ...change, ...request }),
          options,
        ),
    );
  }

  /** Lists all rate limits. */
  async list(given?: CallOptions): Promise<readonly RateLimit[]> {
    const options = takeOptions(given, 'rates.list()');
    return listRateLimits(
      await this.#connection.run((client, request) => readRateLimits(client, this.#layout, request), options),
    );
  }

  /** Removes a rate limit, and resolves to whether it existed. A key then has the limit of its family. */
  async remove(subject: RateSubject, given?: RateOptions): Promise<boolean> {
    const options = takeOptions(given, 'rates.remove()', ['by']);
    const change = { target: toTarget(subject), by: options?.by ?? 'sdk' };
    return this.#audited(
      {
        action: 'rate.remove',
        call: 'rates.remove()',
        object: `rate:${change.target.name}`,
        by: options?.by,
        about: { ...change.target },
        isChange: Boolean,
      },
      () =>
        this.#connection.run(
          (client, request) => removeRateLimit(client, this.#layout, { ...change, ...request }),
          options,
        ),
    );
  }

  #audited<T>(call: AuditedCall<NoInfer<T>>, change: () => Promise<T>): Promise<T> {
    return audited({ connection: this.#connection, root: this.#layout.root }, call, change);
  }
}

function toTarget(subject: RateSubject): RateTarget {
  const given = Object.entries(typeof subject === 'object' ? (subject ?? {}) : {}).filter(
    ([, name]) => name !== undefined,
  );
  const [kind, name] = given[0] ?? [];
  if (given.length === 1 && (kind === 'queue' || kind === 'handler' || kind === 'key'))
    return checkRateTarget({ kind, name: name as string });
  throw invalidArgument('A rate limit requires exactly one of `queue`, `handler` and `key`.', {
    advice: "Example: { queue: 'mail' }.",
  });
}
