import { isDeepStrictEqual } from 'node:util';
import { codeOf } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { JsonValue } from '@reeve/configuration';
import {
  configPath,
  formatRate,
  isRateTarget,
  type Layout,
  LIMIT_KEY_RULE,
  parseRate,
  parseRateLimits,
  QUEUE_NAME_RULE,
  RATE_AMOUNT_MAX,
  RATES,
  type Rate,
  type RateLimits,
  type RateTarget,
  toRateSetting,
} from '@reeve/tasks';
import { invalidArgument, quoteValue } from '../submit/argument-checks.ts';
import { requireIntendedTarget } from '../submit/request-names.ts';
import { type AuthoredChange, publish } from './queue-changes.ts';

/** How often a checked change is tried while others change the same limit. */
const TRIES_MAX = 5;

/** A configured rate limit. */
export interface RateLimit {
  readonly kind: 'queue' | 'handler' | 'key';
  /** The queue, the handler, a key such as `api:acme`, or a key family such as `api`. */
  readonly name: string;
  /** The rate as text, such as `10/s`. */
  readonly rate: string;
  /** The number of task starts, or units of cost, per period. */
  readonly limit: number;
  readonly periodMs: number;
  /** How many may start at once after an idle time. */
  readonly burst: number;
}

export interface RateChange extends AuthoredChange {
  readonly target: RateTarget;
  /** Throws to refuse the change. It sees the limits that the change replaces. */
  readonly check?: (current: RateLimits) => void;
}

/** Validates a rate and a burst. @throws ReeveError `invalid_argument` */
export function checkRate(text: unknown, burst?: unknown): Rate {
  const rate = parseRate(typeof text === 'string' ? text : '');
  if (typeof rate === 'string') throw invalidArgument(`Invalid rate ${quoteValue(text)}.`, { advice: rate });
  if (burst === undefined) return rate;
  if (typeof burst === 'number' && Number.isInteger(burst) && burst >= 1 && burst <= RATE_AMOUNT_MAX)
    return { ...rate, burst };
  throw invalidArgument(`Invalid burst ${quoteValue(burst)}.`, {
    advice: `Use a whole number from 1 to ${RATE_AMOUNT_MAX}.`,
  });
}

const NAME_RULES = {
  queue: `Use ${QUEUE_NAME_RULE}.`,
  handler: 'Use the name that tasks are submitted with.',
  key: `Use a family such as customer, or ${LIMIT_KEY_RULE}.`,
} as const;

/** @throws ReeveError `invalid_argument` */
export function checkRateTarget(target: RateTarget): RateTarget {
  const { kind, name } = target;
  if (typeof name === 'string' && isRateTarget(target)) return target;
  throw invalidArgument(`Invalid ${kind} name ${quoteValue(name)}.`, { advice: NAME_RULES[kind] });
}

export async function readRateLimits(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<RateLimits> {
  return parseRateLimits(await readTree(client, layout, { tree: RATES, ...request }));
}

/** Reads a subtree of the configuration as one document. */
export async function readTree(client: Coordination, layout: Layout, query: TreeQuery): Promise<unknown> {
  const { documentAt } = await import('@reeve/configuration');
  const found = await readSettings(client, layout, query);
  return documentAt(
    found.map(({ key, value }) => [key, value] as const),
    query.tree,
  );
}

/** Lists rate limits: those of queues, of handlers and of keys, each sorted by name. */
export function listRateLimits(limits: RateLimits): readonly RateLimit[] {
  return (['queue', 'handler', 'key'] as const).flatMap((kind) =>
    [...limits[kind]].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([name, rate]) => toRateLimit({ kind, name }, rate)),
  );
}

/** Sets a rate limit, replacing any earlier one of the target. */
export async function setRateLimit(
  client: Coordination,
  layout: Layout,
  { rate, ...change }: RateChange & { readonly rate: Rate },
): Promise<RateLimit> {
  await setTargetFields(client, layout, { ...change, tree: RATES, fields: rate });
  return toRateLimit(change.target, rate);
}

/** Replaces the fields of a target in a subtree that has the layout of `rates`. */
export async function setTargetFields(
  client: Coordination,
  layout: Layout,
  { fields, ...change }: RateChange & TreeQuery & { readonly fields: object },
): Promise<void> {
  const { target, tree } = change;
  const setting = toRateSetting(checkRateTarget(target), tree);
  requireIntendedTarget(target);
  // A config key cannot be the prefix of another, and a family has the overrides of its keys below it.
  const isFamily = target.kind === 'key' && !target.name.includes(':');
  const entries = Object.entries(fields).map(([field, value]) => [`${setting}/${field}`, value] as const);
  const set = isFamily ? Object.fromEntries(entries) : { [setting]: { ...fields } };
  await replaceOwnSettings(client, layout, { ...change, set });
}

/** Removes a rate limit, and reports whether it existed. Removing that of a family keeps the overrides of its keys. */
export function removeRateLimit(client: Coordination, layout: Layout, change: RateChange): Promise<boolean> {
  return removeTargetFields(client, layout, { ...change, tree: RATES });
}

export async function removeTargetFields(
  client: Coordination,
  layout: Layout,
  change: RateChange & TreeQuery,
): Promise<boolean> {
  try {
    return await replaceOwnSettings(client, layout, { ...change, set: {} });
  } catch (error) {
    if (codeOf(error) === 'key_unknown') return false;
    throw error;
  }
}

/** Makes `set` the only settings of a target. Returns whether that changed anything. */
async function replaceOwnSettings(
  client: Coordination,
  layout: Layout,
  {
    target,
    tree,
    by,
    set,
    check,
    ...request
  }: RateChange & TreeQuery & { readonly set: Readonly<Record<string, JsonValue>> },
): Promise<boolean> {
  const setting = toRateSetting(checkRateTarget(target), tree);
  for (let tries = 1; ; tries += 1) {
    // A lagging server may not show the latest change, and this call would then skip its write.
    await client.sync(layout.root, request);
    const found = await readSettings(client, layout, { tree: setting, ...request });
    const own = found.filter(({ key }) => !key.startsWith(`${setting}/of/`));
    // Applications set their limits on every start, which must not fill the history.
    if (isDeepStrictEqual(Object.fromEntries(own.map(({ key, value }) => [key, value])), set)) return false;
    check?.(await readRateLimits(client, layout, request));
    const versions = [...Object.keys(set).map((key) => [key, 0]), ...own.map(({ key, version }) => [key, version])];
    const remove = own.map(({ key }) => key).filter((key) => !(key in set));
    const expected = check && Object.fromEntries(versions);
    try {
      await publish(client, layout, { ...request, change: { set, remove }, by, expected });
      return true;
    } catch (error) {
      if (codeOf(error) !== 'version_conflict' || tries === TRIES_MAX) throw error;
    }
  }
}

function toRateLimit({ kind, name }: RateTarget, rate: Rate): RateLimit {
  return { kind, name, rate: formatRate(rate), ...rate };
}

type TreeQuery = RequestOptions & { readonly tree: string };

async function readSettings(client: Coordination, layout: Layout, { tree, ...request }: TreeQuery) {
  // Loaded lazily, because most applications only submit tasks.
  const { ConfigReader } = await import('@reeve/configuration');
  try {
    return await new ConfigReader(client, { path: configPath(layout.root) }).read(tree, request);
  } catch (error) {
    if (codeOf(error) === 'key_unknown') return [];
    if (codeOf(error) === 'key_invalid')
      throw invalidArgument('The name is too long for a rate limit or circuit breaker.', {
        advice: 'Use at most 300 bytes.',
      });
    throw error;
  }
}
