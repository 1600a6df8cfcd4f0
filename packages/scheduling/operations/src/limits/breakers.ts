import { type AuditedCall, audited } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import type { DurationArgument } from '@reeve/sdk-core/options/temporal-types';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import type { BreakerPolicy, BreakerTarget, Layout } from '@reeve/tasks';
import {
  type Breaker,
  checkBreakerPolicy,
  checkBreakerTarget,
  closeBreaker,
  listBreakers,
  removeBreaker,
  setBreaker,
} from './breaker-settings.ts';

/** What a circuit breaker applies to. `key` is one key, such as `api:acme`, or a family whose keys open separately. */
export type BreakerSubject = { readonly handler: string } | { readonly key: string };

/** Options for changing a circuit breaker. */
export interface BreakerOptions extends CallOptions {
  /** The author, for the configuration history and the audit log. Default: `sdk`. */
  readonly by?: string | undefined;
}

/** Options for setting a circuit breaker. */
export interface SetBreakerOptions extends BreakerOptions {
  /** How many different tasks have to fail in a row. Default: 5. */
  readonly failures?: number | undefined;
  /** The wait before the first probe, which doubles after each failed one. Default: 5 seconds. */
  readonly backoff?: DurationArgument | undefined;
  /** The longest wait between two probes. Default: 1 minute. */
  readonly backoffMax?: DurationArgument | undefined;
}

/** Manages circuit breakers. They apply to all workers together. All methods are idempotent. */
export class Breakers {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /**
   * Sets a circuit breaker. After several failures in a row, its tasks wait without using retries until a probe succeeds.
   *
   * @example
   * await reeve.breakers.set({ handler: 'embed' }, { failures: 5, backoff: '5s' });
   * await reeve.breakers.set({ key: 'crm' }); // Each `crm:…` key separately.
   */
  async set(subject: BreakerSubject, given?: SetBreakerOptions): Promise<BreakerTarget & BreakerPolicy> {
    const options = takeOptions(given, 'breakers.set()', ['failures', 'backoff', 'backoffMax', 'by']);
    const change = { target: toTarget(subject), policy: checkBreakerPolicy(options ?? {}), by: options?.by ?? 'sdk' };
    const about = { ...change.target, ...change.policy };
    await this.#audited({ ...describeCall('set', change.target, options), about }, () =>
      this.#connection.run((client, request) => setBreaker(client, this.#layout, { ...change, ...request }), options),
    );
    return about;
  }

  /** Lists all circuit breakers, and whether they are open. */
  async list(given?: CallOptions): Promise<readonly Breaker[]> {
    const options = takeOptions(given, 'breakers.list()');
    return await this.#connection.run((client, request) => listBreakers(client, this.#layout, request), options);
  }

  /** Closes a circuit breaker without waiting for a probe. Resolves to the number that were open, which a family may have many of. */
  async close(subject: BreakerSubject, given?: BreakerOptions): Promise<number> {
    const options = takeOptions(given, 'breakers.close()', ['by']);
    const target = toTarget(subject);
    return await this.#audited({ ...describeCall('close', target, options), isChange: Boolean }, () =>
      this.#connection.run((client, request) => closeBreaker(client, this.#layout, { target, ...request }), options),
    );
  }

  /** Removes a circuit breaker, and resolves to whether it existed. A key then has that of its family. */
  async remove(subject: BreakerSubject, given?: BreakerOptions): Promise<boolean> {
    const options = takeOptions(given, 'breakers.remove()', ['by']);
    const change = { target: toTarget(subject), by: options?.by ?? 'sdk' };
    return await this.#audited({ ...describeCall('remove', change.target, options), isChange: Boolean }, () =>
      this.#connection.run(
        (client, request) => removeBreaker(client, this.#layout, { ...change, ...request }),
        options,
      ),
    );
  }

  #audited<T>(call: AuditedCall<NoInfer<T>>, change: () => Promise<T>): Promise<T> {
    return audited({ connection: this.#connection, root: this.#layout.root }, call, change);
  }
}

function describeCall(verb: 'set' | 'close' | 'remove', target: BreakerTarget, options: BreakerOptions | undefined) {
  const call = `breakers.${verb}()`;
  return {
    action: `breaker.${verb}` as const,
    call,
    object: `breaker:${target.name}`,
    by: options?.by,
    about: { ...target },
  };
}

function toTarget(subject: BreakerSubject): BreakerTarget {
  const given = Object.entries(typeof subject === 'object' ? (subject ?? {}) : {}).filter(
    ([, name]) => name !== undefined,
  );
  const [kind, name] = given[0] ?? [];
  if (given.length === 1) return checkBreakerTarget({ kind, name });
  throw invalidArgument('A circuit breaker requires exactly one of `handler` and `key`.', {
    advice: "Example: { handler: 'embed' }.",
  });
}
