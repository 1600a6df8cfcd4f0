import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { runIn, type Session } from '@reeve/sdk-core/connection/session-access';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import {
  checkRate,
  checkRateTarget,
  listRateLimits,
  type RateLimit,
  readRateLimits,
  removeRateLimit,
  setRateLimit,
} from '@reeve/sdk-core/settings/rate-settings';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import type { RateTarget } from '@reeve/tasks';
import { changeSetting, parseSubject, type SettingOptions } from './change-setting.ts';

/** What a rate limit applies to. `key` is one key, such as `api:acme`, or a family whose keys are limited separately. */
export type RateSubject = { readonly queue: string } | { readonly handler: string } | { readonly key: string };

/** Options for setting a rate limit. */
export interface SetRateOptions extends SettingOptions {
  /** How many tasks may start at once after an idle time. Default: one second's worth, and at least 1. */
  readonly burst?: number | undefined;
}

/** Manages rate limits. They apply to all workers together. All methods are idempotent. */
export class Rates {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  /**
   * Sets a rate limit, such as `10/s`, `100/m`, `5/30s` or `1000/d`. Tasks over the limit wait.
   *
   * @example
   * await reeve.rates.set({ queue: 'mail' }, '10/s', { burst: 1 });
   * await reeve.rates.set({ key: 'api' }, '100/m'); // Each `api:…` key separately.
   */
  async set(subject: RateSubject, rate: string, given?: SetRateOptions): Promise<RateLimit> {
    const options = takeOptions(given, 'rates.set()', ['burst', 'by']);
    const [target, parsed] = [toTarget(subject), checkRate(rate, options.burst)];
    return changeSetting(
      this.#session,
      { action: 'rate.set', call: 'rates.set()', object: `rate:${target.name}`, about: { ...target, rate }, options },
      (client, layout, change) => setRateLimit(client, layout, { ...change, target, rate: parsed }),
    );
  }

  /** Lists all rate limits. */
  async list(given?: CallOptions): Promise<readonly RateLimit[]> {
    return listRateLimits(await runIn(this.#session, readRateLimits, takeOptions(given, 'rates.list()')));
  }

  /** Removes a rate limit, and resolves to whether it existed. A key then has the limit of its family. */
  async remove(subject: RateSubject, given?: SettingOptions): Promise<boolean> {
    const options = takeOptions(given, 'rates.remove()', ['by']);
    const target = toTarget(subject);
    const call = { action: 'rate.remove', call: 'rates.remove()', object: `rate:${target.name}` } as const;
    return changeSetting(
      this.#session,
      { ...call, about: { ...target }, isChange: Boolean, options },
      (client, layout, change) => removeRateLimit(client, layout, { ...change, target }),
    );
  }
}

function toTarget(subject: RateSubject): RateTarget {
  const { kind, name } = parseSubject(subject) ?? {};
  if (kind === 'queue' || kind === 'handler' || kind === 'key') return checkRateTarget({ kind, name: name as string });
  throw invalidArgument('A rate limit requires exactly one of `queue`, `handler` and `key`.', {
    advice: "Example: { queue: 'mail' }.",
  });
}
