import type { Coordination, RequestOptions } from '@reeve/client';
import { parseDurationOption } from '@reeve/sdk-core/options/resolve-options';
import {
  checkRateTarget,
  type RateChange,
  readTree,
  removeTargetFields,
  setTargetFields,
} from '@reeve/sdk-core/settings/rate-settings';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import { closeBreakers, ThrottleReader } from '@reeve/task-store';
import {
  BREAKER_BACKOFF_MS_MAX,
  BREAKER_DEFAULTS,
  BREAKER_FAILURES_MAX,
  BREAKERS,
  type BreakerPolicy,
  type BreakerTarget,
  findNamedKeys,
  type Layout,
  type OpenBreaker,
  parseBreakers,
  toBreakerPolicy,
} from '@reeve/tasks';

/** A configured circuit breaker. */
export interface Breaker extends BreakerTarget, BreakerPolicy {
  /** Empty while it is closed. That of a key family lists each key for which it is open. */
  readonly open: readonly OpenBreaker[];
}

/** @throws ReeveError `invalid_argument` */
export function checkBreakerTarget({ kind, name }: Partial<Record<keyof BreakerTarget, unknown>>): BreakerTarget {
  if (kind === 'handler' || kind === 'key') return { kind, name: checkRateTarget({ kind, name: name as string }).name };
  throw invalidArgument(`A circuit breaker applies to a handler or a key, not to ${quoteValue(kind)}.`);
}

/** Validates the options of a breaker, and adds the defaults. @throws ReeveError `invalid_argument` */
export function checkBreakerPolicy(
  options: Partial<Record<'failures' | 'backoff' | 'backoffMax', unknown>>,
): BreakerPolicy {
  const { failures = BREAKER_DEFAULTS.failures, backoff, backoffMax } = options;
  if (!Number.isInteger(failures) || (failures as number) < 1 || (failures as number) > BREAKER_FAILURES_MAX)
    throw invalidArgument(`Invalid failures ${quoteValue(failures)}.`, {
      advice: `Use a whole number from 1 to ${BREAKER_FAILURES_MAX}.`,
    });
  const most = backoffMax === undefined ? undefined : parseDurationOption(backoffMax, 'backoffMax');
  const backoffMs =
    backoff === undefined
      ? Math.min(BREAKER_DEFAULTS.backoffMs, most ?? Infinity)
      : parseDurationOption(backoff, 'backoff');
  const backoffMaxMs = most ?? Math.max(BREAKER_DEFAULTS.backoffMaxMs, backoffMs);
  const policy = toBreakerPolicy({ failures, backoffMs, backoffMaxMs });
  if (policy !== undefined) return policy;
  throw invalidArgument(`Invalid backoff from ${backoffMs} ms to ${backoffMaxMs} ms.`, {
    advice: `Use durations from 1 ms to ${BREAKER_BACKOFF_MS_MAX / 3_600_000} hours, with a maximum that is not below the first.`,
  });
}

/** Lists the breakers of handlers and then those of keys, each sorted by name. */
export async function listBreakers(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<readonly Breaker[]> {
  const [settings, open] = await Promise.all([
    readTree(client, layout, { tree: BREAKERS, ...request }),
    new ThrottleReader(client, layout, request).readOpenBreakers(),
  ]);
  const policies = parseBreakers(settings);
  const byBreaker = Map.groupBy(
    open,
    ({ kind, name }) => `${kind} ${policies[kind].has(name) ? name : name.split(':')[0]}`,
  );
  return (['handler', 'key'] as const).flatMap((kind) =>
    [...policies[kind]]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, policy]) => ({ kind, name, ...policy, open: byBreaker.get(`${kind} ${name}`) ?? [] })),
  );
}

/** Replaces the policy of a breaker. An open one stays open. */
export function setBreaker(
  client: Coordination,
  layout: Layout,
  { policy, ...change }: RateChange & { readonly policy: BreakerPolicy },
): Promise<void> {
  return setTargetFields(client, layout, { ...change, tree: BREAKERS, fields: policy });
}

/** Removes a breaker, and reports whether it existed. The primary then closes it. */
export function removeBreaker(client: Coordination, layout: Layout, change: RateChange): Promise<boolean> {
  return removeTargetFields(client, layout, { ...change, tree: BREAKERS });
}

/** Closes the circuit of a handler or key, or those of a key family. Returns how many were open. */
export async function closeBreaker(
  client: Coordination,
  layout: Layout,
  { target: { kind, name }, ...request }: RequestOptions & { readonly target: BreakerTarget },
): Promise<number> {
  await client.sync(layout.root, request);
  const all = await new ThrottleReader(client, layout, request).readOpenBreakers();
  const isNamed = (other: string) => (kind === 'key' ? findNamedKeys(name, [other]).length > 0 : other === name);
  const targets = all.filter((open) => open.kind === kind && isNamed(open.name));
  await closeBreakers(client, { layout, targets }, request);
  return targets.length;
}
