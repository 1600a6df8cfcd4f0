import { hash32, tryParseJson } from '@reeve/base';
import { parseCron } from './cron-expression.ts';
import { nextCronTick, toInstant } from './cron-tick.ts';
import type { Schedule, ScheduleRule } from './schedule.ts';
import { nextOfAny } from './ticks-between.ts';
import { timeZone } from './time-zone.ts';

/** Caches parsed rules, because parsing costs twenty times as much as finding a tick. */
const ruleCache = new Map<string, NextTick>();
const CACHED_RULES_MAX = 10_000;
/** Planning queries two ticks: the one that is due, and the next. */
const GAPS_MAX = 2;
const SECOND_MS = 1_000;
const DAY_MS = 86_400_000;
/** The rarest day, a fifth Monday in February, takes up to 40 years. */
const TICK_DISTANCE_MAX_MS = 41 * 366 * DAY_MS;

/** Returns the first tick after a time, or undefined if there is none. */
export type NextTick = (after: number) => number | undefined;

/** Compiles a schedule's rule, bounded by `from` and `until`. @throws CalendarError */
export function compileRule(schedule: Schedule): NextTick {
  const { from = Number.NEGATIVE_INFINITY, until = Number.POSITIVE_INFINITY } = schedule;
  const next = withoutDays(schedule, schedule.everyMs > 0 ? everyTicks(schedule) : cronTicks(schedule));
  return (after) => {
    const tick = next(Math.max(after, from - 1));
    return tick !== undefined && tick < until ? tick : undefined;
  };
}

/** Returns the rule's last tick before a time, regardless of `from` and `until`. */
export function findTickBefore({ from: _, until: __, ...schedule }: Schedule, at: number): number | undefined {
  const next = compileRule(schedule);
  const hasTick = (withinMs: number) => (next(at - withinMs) ?? at) < at;
  let [empty, filled] = [0, SECOND_MS];
  for (; !hasTick(filled); [empty, filled] = [filled, 2 * filled]) if (filled > TICK_DISTANCE_MAX_MS) return undefined;
  // Ticks are at least a second apart.
  while (filled - empty > SECOND_MS) {
    const middle = (empty + filled) / 2;
    if (hasTick(middle)) filled = middle;
    else empty = middle;
  }
  return next(at - filled);
}

/** Serializes the rule. When this string changes, ticks are counted from the time of the change. */
export function ruleText({ cron, everyMs, phaseMs, timeZone: zone, spreadMs, from, except }: ScheduleRule): string {
  return JSON.stringify([cron, everyMs, phaseMs, zone, spreadMs, from ?? 0, ...(except === undefined ? [] : [except])]);
}

/** Whether a result of `ruleText` has the same timing as a rule. A skipped day or another spread is no new timing. */
export function hasSameTiming(text: string, rule: ScheduleRule): boolean {
  const toTiming = (serialized: string) => {
    const parts = tryParseJson(Buffer.from(serialized));
    const [cron, everyMs, phaseMs, zone, _spreadMs, from] = Array.isArray(parts) ? parts : [];
    return JSON.stringify([cron, everyMs, phaseMs, zone, from]);
  };
  return toTiming(text) === toTiming(ruleText(rule));
}

/** Explains the expressions of a stored schedule that `parseNewCron` would reject. */
export function listRuleWarnings({ cron }: Pick<ScheduleRule, 'cron'>): readonly string[] {
  return cron.flatMap((text) => parseCron(text).misreading ?? []);
}

/** The start delay of a schedule's tasks. It is derived from the name, so it never changes. */
export function spreadDelay({ name, spreadMs }: Pick<Schedule, 'name' | 'spreadMs'>): number {
  return spreadMs === 0 ? 0 : hash32(name, 0) % spreadMs;
}

/** Skips the ticks on excluded days. */
function withoutDays({ except = [], timeZone: zone }: ScheduleRule, next: NextTick): NextTick {
  if (except.length === 0) return next;
  const days = new Set(except);
  const offsetAt = timeZone(zone);
  return (after) => {
    for (let tick = next(after); ;) {
      const wall = tick === undefined ? 0 : tick + offsetAt(tick);
      if (tick === undefined || !days.has(new Date(wall).toISOString().slice(0, 10))) return tick;
      const midnight = toInstant((Math.floor(wall / DAY_MS) + 1) * DAY_MS, offsetAt).tick;
      tick = next(Math.max(tick, midnight - 1));
    }
  };
}

function everyTicks({ everyMs, phaseMs }: ScheduleRule): NextTick {
  return (after) => (Math.floor((after - phaseMs) / everyMs) + 1) * everyMs + phaseMs;
}

function cronTicks({ cron, timeZone: zone }: Pick<ScheduleRule, 'cron' | 'timeZone'>): NextTick {
  const key = JSON.stringify([zone, ...cron]);
  const found = ruleCache.get(key);
  if (found !== undefined) return found;
  const expressions = cron.map(parseCron);
  const offsetAt = timeZone(zone);
  const next = memoize((after) => nextOfAny(expressions, (one) => nextCronTick(one, offsetAt, after)));
  if (ruleCache.size >= CACHED_RULES_MAX) ruleCache.clear();
  ruleCache.set(key, next);
  return next;
}

/** Caches the latest lookups. The tick after one time is also the answer for every time up to that tick. */
function memoize(next: NextTick): NextTick {
  let gaps: readonly { readonly from: number; readonly tick: number | undefined }[] = [];
  return (after) => {
    const gap = gaps.find(({ from, tick }) => from <= after && (tick === undefined || after < tick));
    if (gap !== undefined) return gap.tick;
    const tick = next(after);
    gaps = [{ from: after, tick }, ...gaps].slice(0, GAPS_MAX);
    return tick;
  };
}
