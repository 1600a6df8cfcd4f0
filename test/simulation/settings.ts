/* The limits and workers that every run configures. */

export const LIMITS = { keyFamily: 'pair', perKey: 2, queue: 'limited', perQueue: 2 } as const;

/** These keys have limits of their own, which replace those of their families. */
export const OWN_LIMIT = { key: 'pair:3', setting: 'limits/pair/of/3/atOnce', limit: 1 } as const;
const OWN_RATE = {
  key: 'slow:3',
  setting: 'rates/keys/slow/of/3',
  rate: { limit: 1, periodMs: 700, burst: 2 },
} as const;

/** The queue and the key family whose concurrency limits the operator changes. They start without one. */
export const TUNED = 'tuned';

/** Only the rate limits of the queue and of the handlers are fast enough to need no record. */
export const RATES = {
  queue: { name: 'rated', limit: 20, periodMs: 1_000, burst: 2 },
  handlers: { names: ['metered-plain', 'metered-durable'], limit: 5, periodMs: 1_000, burst: 1 },
  families: {
    slow: { limit: 1, periodMs: 2_500, burst: 1 },
    tokens: { limit: 10, periodMs: 1_000, burst: 15 },
  },
} as const;

export interface Rate {
  readonly limit: number;
  readonly periodMs: number;
  readonly burst: number;
}

export const findKeyRate = (key: string, ofFamily: Rate): Rate => (key === OWN_RATE.key ? OWN_RATE.rate : ofFamily);

const toRate = ({ limit, periodMs, burst }: Rate) => ({ limit, periodMs, burst });

const toFields = (key: string, rate: Rate) => Object.entries(rate).map(([field, value]) => [`${key}/${field}`, value]);

/** The config keys of `RATES`. */
export const RATE_SETTINGS = {
  ...Object.fromEntries(toFields(OWN_RATE.setting, OWN_RATE.rate)),
  [`rates/queues/${RATES.queue.name}`]: toRate(RATES.queue),
  ...Object.fromEntries(RATES.handlers.names.map((name) => [`rates/handlers/${name}`, toRate(RATES.handlers)])),
  ...Object.fromEntries(
    Object.entries(RATES.families).flatMap(([family, rate]) => toFields(`rates/keys/${family}`, rate)),
  ),
};

/** What every worker offers. */
export const OFFER = { resources: { cpu: 16 }, devices: { gpu: ['0', '1'] } } as const;

/** How long a worker lets an aborted attempt continue. */
export const GRACE_MS = 400;

/** Short enough for tasks with `retain` to be deleted while their relatives still run. */
export const RETAIN_GRACE_MS = 1_500;

/** The options of masters with the setup `delayIndex`. */
export const EAGER_INDEX = { loadAheadMs: 50, indexPageRowsMin: 1 } as const;
