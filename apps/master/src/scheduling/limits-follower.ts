import { codeOf, type Logger, messageOf } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import type { Coordination } from '@reeve/client';
import { ConfigFollower } from '@reeve/configuration';
import type { QueueLimits } from '@reeve/scheduler';
import {
  anySettings,
  BACKLOGS,
  type Backlogs,
  BREAKERS,
  type BreakerPolicies,
  configPath,
  FAILURE_RATES,
  type FailureRates,
  type FamilyLimit,
  familySettings,
  findIgnoredSettings,
  formatRate,
  HANDLER_PAUSES,
  type KeyLimits,
  LENIENT_SETTINGS,
  NO_BREAKERS,
  NO_RATE_LIMITS,
  parseBacklogs,
  parseBreakers,
  parseFailureRates,
  parseHandlerPauses,
  parseRateLimits,
  parseWeights,
  pauseSettings,
  type QueuePause,
  queueSettings,
  RATES,
  type RateLimits,
  type SettingsReader,
  WEIGHTS,
  type Weights,
  weightSettings,
} from '@reeve/tasks';

/** Each change logs the weights, and a cluster may have thousands. */
const WEIGHTS_LOGGED_MAX = 100;

const LOGGED_MAX = 100;

/** Settings that never stop changing must not stop the scheduling. */
const CATCH_UP_MS_MAX = 5_000;

export interface LimitsFollowerOptions {
  readonly client: Coordination;
  /** The root znode. */
  readonly root: string;
  /** The follower id, reported in configuration rollouts. */
  readonly name: string;
  readonly logger: Logger;
  readonly onChange: (limits: Limits) => void;
}

/** Concurrency limits per queue and per key. A paused queue has the limit 0. */
export interface Limits {
  readonly queues: QueueLimits;
  readonly keys: KeyLimits;
  /** Their tasks are not assigned. */
  readonly pausedHandlers: ReadonlySet<string>;
  readonly weights: Weights;
  readonly rates: RateLimits;
  readonly breakers: BreakerPolicies;
}

/**
 * Watches the limits in the configuration: `queues/<queue>/limit`, `pauses/<queue>`, `handler-pauses/<handler>`,
 * `limits/<family>/atOnce`, `weights/<fairness key>`, `backlogs/<queue>`, `failure-rates/<handler>`, `rates` and `breakers`.
 */
export class LimitsFollower {
  readonly #options: LimitsFollowerOptions;
  readonly #follower: ConfigFollower;
  #limits: Limits = {
    queues: new Map(),
    keys: new Map(),
    pausedHandlers: new Set(),
    weights: new Map(),
    rates: NO_RATE_LIMITS,
    breakers: NO_BREAKERS,
  };
  #maxBacklogs: Backlogs = new Map();
  #failureRates: FailureRates = new Map();
  #queues: QueueLimits = new Map();
  #paused: readonly string[] = [];

  constructor(options: LimitsFollowerOptions) {
    const { client, root, name } = options;
    this.#options = options;
    this.#follower = new ConfigFollower(client, {
      path: configPath(root),
      follow: ['queues', ...LENIENT_SETTINGS],
      id: name,
    });
  }

  /** The last valid limits. */
  get limits(): Limits {
    return this.#limits;
  }

  get maxBacklogs(): Backlogs {
    return this.#maxBacklogs;
  }

  get failureRates(): FailureRates {
    return this.#failureRates;
  }

  /** Resolves once the limits are known. An unusable setting is logged and imposes no limit. */
  async start(): Promise<void> {
    this.#follow('queues', queueSettings, (queues) => this.#applyQueues(queues));
    this.#follow('pauses', pauseSettings, (pauses) => this.#applyPauses(pauses));
    this.#follow(HANDLER_PAUSES, pauseSettings, (pauses) => this.#applyHandlerPauses(pauses));
    this.#follow('limits', familySettings, (keys) => this.#applyKeys(keys));
    this.#follow(WEIGHTS, weightSettings, (weights) => this.#applyWeights(weights));
    this.#follow(RATES, anySettings, (rates) => this.#applyRates(parseRateLimits(rates)));
    this.#follow(BREAKERS, anySettings, (all) => this.#apply({ ...this.#limits, breakers: parseBreakers(all) }));
    this.#follow(BACKLOGS, anySettings, (backlogs) => this.#applyBacklogs(parseBacklogs(backlogs)));
    this.#follow(FAILURE_RATES, anySettings, (rates) => {
      this.#failureRates = parseFailureRates(rates);
    });
    for (const tree of LENIENT_SETTINGS) this.#follow(tree, anySettings, (found) => this.#warnIgnored(tree, found));
    this.#follower.events.subscribe((event) => {
      // A new follower is created for the next session.
      if (event.kind === 'lost' && codeOf(event.cause) !== 'session_over') this.#warn(messageOf(event.cause));
    });
    // The subscriber above has already logged the failure.
    await this.#follower.start().catch(() => undefined);
  }

  /**
   * Resolves once the limits include the changes that preceded all known tasks, or returns `undefined` if they do. Tasks are
   * read only then, so that a task that is submitted after a pause or limit was set cannot overtake it.
   */
  catchUp(): Promise<void> | undefined {
    const catchingUp = this.#follower.catchUp();
    return catchingUp && this.#awaitSettings(catchingUp);
  }

  /** Takes at most two seconds. */
  stop(): Promise<void> {
    return this.#follower.stop();
  }

  async #awaitSettings(catchingUp: Promise<void>): Promise<void> {
    if ((await withTimeout(catchingUp, CATCH_UP_MS_MAX)) !== TIMED_OUT) return;
    this.#options.logger.warn(
      { event: 'settings_outdated', waitedMs: CATCH_UP_MS_MAX },
      'cannot read the latest settings in time; scheduling new tasks under the previous ones',
    );
  }

  #follow<T extends object>(tree: string, reader: SettingsReader<T>, apply: (settings: T) => void): void {
    this.#follower.follow(tree, reader, {} as T).events.subscribe((event) => {
      if (event.kind === 'refused') this.#warn(event.problem);
      else apply(event.after);
    });
  }

  #applyQueues(settings: Readonly<Record<string, { readonly limit?: number | undefined }>>): void {
    const limits = new Map<string, number>();
    for (const [queue, { limit }] of Object.entries(settings)) if (limit !== undefined) limits.set(queue, limit);
    this.#options.logger.info({ event: 'queue_limits', limits: Object.fromEntries(limits) }, 'queue limits applied');
    this.#queues = limits;
    this.#mergeQueueLimits();
  }

  #applyPauses(pauses: Readonly<Record<string, QueuePause>>): void {
    this.#paused = Object.keys(pauses);
    this.#options.logger.info(
      { event: 'queues_paused', pauses },
      'paused queues changed; their tasks are not assigned',
    );
    this.#mergeQueueLimits();
  }

  #applyHandlerPauses(settings: Readonly<Record<string, QueuePause>>): void {
    const pauses = parseHandlerPauses(settings);
    const { logger } = this.#options;
    logger.info(
      { event: 'handlers_paused', pauses: Object.fromEntries(pauses) },
      'paused handlers changed; their tasks are not assigned',
    );
    this.#apply({ ...this.#limits, pausedHandlers: new Set(pauses.keys()) });
  }

  #mergeQueueLimits(): void {
    const held = this.#paused.map((queue) => [queue, 0] as const);
    this.#apply({ ...this.#limits, queues: new Map([...this.#queues, ...held]) });
  }

  #applyKeys(limits: Readonly<Record<string, FamilyLimit>>): void {
    this.#options.logger.info({ event: 'key_limits', limits }, 'per-key concurrency limits applied');
    this.#apply({ ...this.#limits, keys: new Map(Object.entries(limits)) });
  }

  #applyWeights(settings: Readonly<Record<string, unknown>>): void {
    const weights = parseWeights(settings);
    const { logger } = this.#options;
    const logged = Object.fromEntries([...weights].slice(0, WEIGHTS_LOGGED_MAX));
    logger.info({ event: 'weights_applied', count: weights.size, weights: logged }, 'fairness weights applied');
    this.#apply({ ...this.#limits, weights });
  }

  #applyBacklogs(backlogs: Backlogs): void {
    this.#maxBacklogs = backlogs;
    this.#options.onChange(this.#limits);
  }

  #applyRates(rates: RateLimits): void {
    const all = Object.entries(rates).flatMap(([kind, byName]) =>
      [...byName].map(([name, rate]) => `${kind} ${name}: ${formatRate(rate)}, burst ${rate.burst}`),
    );
    const facts = { count: all.length, rates: all.slice(0, LOGGED_MAX) };
    this.#options.logger.info({ event: 'rate_limits', ...facts }, 'rate limits applied');
    this.#apply({ ...this.#limits, rates });
  }

  #apply(limits: Limits): void {
    this.#limits = limits;
    this.#options.onChange(limits);
  }

  #warnIgnored(tree: string, settings: object): void {
    for (const ignored of findIgnoredSettings(tree, settings).slice(0, LOGGED_MAX))
      this.#options.logger.warn({ event: 'setting_ignored', ...ignored }, 'a config key has no effect on Reeve');
  }

  #warn(reason: string): void {
    this.#options.logger.warn(
      { event: 'queue_limits_unusable', reason },
      'cannot use the configured queue limits; keeping the previous ones',
    );
  }
}
