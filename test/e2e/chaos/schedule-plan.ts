import type { Random } from '@reeve/base';
import type { ScheduleRequest } from '@reeve/sdk';
import { pick } from '../fleet.ts';

/** A schedule under chaos, and what else is done to it. */
export interface Planned {
  readonly name: string;
  readonly cron: string;
  readonly everyS: number;
  /** `steady`: its rule stays, so its ticks can be counted. */
  readonly kind: 'steady' | 'restless';
  readonly request: ScheduleRequest;
}

/** What all schedules have in common. */
interface Common {
  readonly directory: string;
  readonly from: number;
  readonly until: number;
}

/** Few are due each second, or a busy machine has no time for anything else. */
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

/** Schedules of one second to one minute, with all rules for what overlaps and what was missed. */
export function planSchedules(count: number, common: Common, random: Random): readonly Planned[] {
  return Array.from({ length: count }, (_, n) => {
    const policy = POLICIES[n % POLICIES.length];
    const isCatchingUp = policy !== undefined && 'missed' in policy;
    const everyS = random() < EACH_SECOND && !isCatchingUp ? 1 : pick(SECONDS, random);
    const cron = cronOf(everyS, random);
    const [from, until] = [new Date(common.from).toISOString(), new Date(common.until).toISOString()];
    // Some take longer than their distance, unless that is long.
    const isLong = random() < LONG && !isCatchingUp;
    const ms = Math.round(isLong ? Math.min(1.5 * everyS, 8) * 1_000 : random() * 300);
    const task = { handler: 'tick', payload: { directory: common.directory, ms }, retries: 100, backoffMs: 50 };
    const kind = random() < RESTLESS ? 'restless' : 'steady';
    return { name: `s${n}-${policy?.overlap}`, cron, everyS, kind, request: { cron, ...policy, from, until, task } };
  });
}

/** A cron expression that fires in a minute as often as `everyS` fits into it. */
export function cronOf(everyS: number, random: Random): string {
  const shift = Math.floor(random() * everyS);
  return everyS === 60 ? `${shift} * * * * *` : `${shift}-59/${everyS} * * * * *`;
}
