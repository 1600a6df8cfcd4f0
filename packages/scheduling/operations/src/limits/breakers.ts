import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { runIn, type Session } from '@reeve/sdk-core/connection/session-access';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import type { DurationArgument } from '@reeve/sdk-core/options/temporal-types';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import type { BreakerPolicy, BreakerTarget } from '@reeve/tasks';
import {
  type Breaker,
  checkBreakerPolicy,
  checkBreakerTarget,
  closeBreaker,
  listBreakers,
  removeBreaker,
  setBreaker,
} from './breaker-settings.ts';
import { changeSetting, parseSubject, type SettingOptions } from './change-setting.ts';

/** What a circuit breaker applies to. `key` is one key, such as `api:acme`, or a family whose keys open separately. */
export type BreakerSubject = { readonly handler: string } | { readonly key: string };

/** Options for setting a circuit breaker. */
export interface SetBreakerOptions extends SettingOptions {
  /** How many different tasks have to fail in a row. Default: 5. */
  readonly failures?: number | undefined;
  /** The wait before the first probe, which doubles after each failed one. Default: 5 seconds. */
  readonly backoff?: DurationArgument | undefined;
  /** The longest wait between two probes. Default: 1 minute. */
  readonly backoffMax?: DurationArgument | undefined;
}

/** Manages circuit breakers. They apply to all workers together. All methods are idempotent. */
export class Breakers {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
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
    const [target, policy] = [toTarget(subject), checkBreakerPolicy(options)];
    const about = { ...target, ...policy };
    await changeSetting(this.#session, { ...describeCall('set', target), about, options }, (client, layout, change) =>
      setBreaker(client, layout, { ...change, target, policy }),
    );
    return about;
  }

  /** Lists all circuit breakers, and whether they are open. */
  async list(given?: CallOptions): Promise<readonly Breaker[]> {
    return runIn(this.#session, listBreakers, takeOptions(given, 'breakers.list()'));
  }

  /** Closes a circuit breaker without waiting for a probe. Resolves to the number that were open, which a family may have many of. */
  async close(subject: BreakerSubject, given?: SettingOptions): Promise<number> {
    const options = takeOptions(given, 'breakers.close()', ['by']);
    const target = toTarget(subject);
    const call = { ...describeCall('close', target), isChange: Boolean, options };
    return changeSetting(this.#session, call, (client, layout, change) =>
      closeBreaker(client, layout, { ...change, target }),
    );
  }

  /** Removes a circuit breaker, and resolves to whether it existed. A key then has that of its family. */
  async remove(subject: BreakerSubject, given?: SettingOptions): Promise<boolean> {
    const options = takeOptions(given, 'breakers.remove()', ['by']);
    const target = toTarget(subject);
    const call = { ...describeCall('remove', target), isChange: Boolean, options };
    return changeSetting(this.#session, call, (client, layout, change) =>
      removeBreaker(client, layout, { ...change, target }),
    );
  }
}

function describeCall(verb: 'set' | 'close' | 'remove', target: BreakerTarget) {
  const call = `breakers.${verb}()`;
  return { action: `breaker.${verb}` as const, call, object: `breaker:${target.name}`, about: { ...target } };
}

function toTarget(subject: BreakerSubject): BreakerTarget {
  const target = parseSubject(subject);
  if (target !== undefined) return checkBreakerTarget(target);
  throw invalidArgument('A circuit breaker requires exactly one of `handler` and `key`.', {
    advice: "Example: { handler: 'embed' }.",
  });
}
