import type { Random } from '@reeve/base';
import type { ScheduleRequest } from '@reeve/sdk';
import { pick } from '../fleet.ts';

/** A schedule and its role in the chaos run. */
export interface Planned {
  readonly name: string;
  readonly cron: string;
  readonly everyS: number;
  /** A `steady` schedule keeps its rule, so its ticks can be counted. */
  readonly kind: 'steady' | 'restless';
  readonly request: ScheduleRequest;
}

/** Settings shared by all schedules. */
interface Common {
  readonly directory: string;
  readonly from: number;
  readonly until: number;
}

/** Few schedules are due each second, so that a loaded machine keeps up. */
const SECONDS = [5, 6, 10, 12, 15, 20, 30, 60];
const EACH_SECOND = 0.05;
const RESTLESS = 0.05;
const LONG = 0.06;

const POLICIES = [
  { overlap: 'skip' },
  { overlap: 'wait' },
  { overlap: 'replace' },
  { overlap: 'allow' },
  { overlap: 'wait', missed: 'all' },
  { overlap: 'allow', missed: 'all' },
  { overlap: 'skip', lateMs: 5_000 },
  { overlap: 'wait', lateMs: 5_000 },
] as const;

/** Generates schedules with periods up to one minute, covering every overlap and missed-run policy. */
export function planSchedules(count: number, common: Common, random: Random): readonly Planned[] {
  return Array.from({ length: count }, (_, n) => {
    const policy = POLICIES[n % POLICIES.length];
    const isCatchingUp = policy !== undefined && 'missed' in policy;
    const everyS = random() < EACH_SECOND && !isCatchingUp ? 1 : pick(SECONDS, random);
    const cron = buildCron(everyS, random);
    const [from, until] = [new Date(common.from).toISOString(), new Date(common.until).toISOString()];
    // Some tasks outlast their period, unless the period is long.
    const isLong = random() < LONG && !isCatchingUp;
    const ms = Math.round(isLong ? Math.min(1.5 * everyS, 8) * 1_000 : random() * 300);
    const task = { handler: 'tick', payload: { directory: common.directory, ms }, retries: 100, backoffMs: 50 };
    const kind = random() < RESTLESS ? 'restless' : 'steady';
    return { name: `s${n}-${policy?.overlap}`, cron, everyS, kind, request: { cron, ...policy, from, until, task } };
  });
}

/** Returns a cron expression that fires every `everyS` seconds. */
export function buildCron(everyS: number, random: Random): string {
  const shift = Math.floor(random() * everyS);
  return everyS === 60 ? `${shift} * * * * *` : `${shift}-59/${everyS} * * * * *`;
}
