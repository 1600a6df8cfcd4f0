import type { KeyLoad, KeyLoads } from '@reeve/task-index';
import { findKeyLimit, type KeyLimits, toLimitSetting } from '@reeve/tasks';
import type { LimitedKeys } from '../api/schemas/responses.ts';

const FAMILIES_MAX = 100;
/** Maximum number of keys returned, fullest first. */
export const KEYS_SHOWN_MAX = 1_000;

type LimitedKey = LimitedKeys['keys'][number];
type Family = LimitedKeys['families'][number];

/** Summarizes running and ready tasks per limited concurrency key and per key family. */
export function summarizeLimitedKeys({ keys, uncounted }: KeyLoads, limits: KeyLimits): LimitedKeys {
  const limited = [...keys, ...idleExceptions(keys, limits)].flatMap((load) => withLimit(load, limits));
  return {
    families: summarizeFamilies(keys, limits),
    keys: fullestFirst(limited).slice(0, KEYS_SHOWN_MAX),
    limited: limited.length,
    ...(uncounted > 0 && { uncounted }),
  };
}

/** Counts the slots of running steps as running tasks. */
export function addSteps(loads: KeyLoads, slots: readonly { readonly key: string }[]): KeyLoads {
  if (slots.length === 0) return loads;
  const byKey = new Map(loads.keys.map((load) => [load.key, load]));
  for (const { key } of slots) {
    const { running = 0, ready = 0 } = byKey.get(key) ?? {};
    byKey.set(key, { key, running: running + 1, ready });
  }
  return { ...loads, keys: [...byKey.values()] };
}

function withLimit({ key, running, ready }: KeyLoad, limits: KeyLimits): readonly LimitedKey[] {
  const limit = findKeyLimit(key, limits);
  if (limit === undefined) return [];
  const setting = toLimitSetting(key);
  const [family, value] = splitKey(key);
  const isException = limits.get(family)?.of?.[value]?.atOnce !== undefined;
  return [
    { key, limit, running, ready, ...(isException && { exception: true as const }), ...(setting && { setting }) },
  ];
}

/** Returns the keys that have their own limit but no unfinished task. */
function idleExceptions(keys: readonly KeyLoad[], limits: KeyLimits): readonly KeyLoad[] {
  const exceptions = [...limits].flatMap(([family, { of = {} }]) =>
    Object.keys(of).map((value) => `${family}:${value}`),
  );
  if (exceptions.length === 0) return [];
  const open = new Set(keys.map(({ key }) => key));
  return exceptions.filter((key) => !open.has(key)).map((key) => ({ key, running: 0, ready: 0 }));
}

function fullestFirst(keys: readonly LimitedKey[]): LimitedKey[] {
  const fullness = ({ limit, running }: LimitedKey) => (limit === 0 ? 1 : running / limit);
  return keys.toSorted((a, b) => fullness(b) - fullness(a) || b.ready - a.ready || (a.key < b.key ? -1 : 1));
}

function summarizeFamilies(keys: readonly KeyLoad[], limits: KeyLimits): Family[] {
  const configured = [...limits].filter(([, { atOnce, of }]) => atOnce !== undefined || of !== undefined);
  const tallies = new Map(configured.map(([family]) => [family, { running: 0, ready: 0 }]));
  for (const { key, running, ready } of keys) {
    const [family] = splitKey(key);
    const known = tallies.get(family) ?? { running: 0, ready: 0 };
    tallies.set(family, { running: known.running + running, ready: known.ready + ready });
  }
  const all = [...tallies].map(([family, tally]) => {
    const limit = findKeyLimit(`${family}:`, limits);
    const setting = toLimitSetting(family);
    return { family, ...tally, ...(limit !== undefined && { limit }), ...(setting && { setting }) };
  });
  return all.sort((a, b) => b.ready - a.ready || (a.family < b.family ? -1 : 1)).slice(0, FAMILIES_MAX);
}

function splitKey(key: string): readonly [family: string, value: string] {
  const colon = key.indexOf(':');
  return [key.slice(0, colon), key.slice(colon + 1)];
}
