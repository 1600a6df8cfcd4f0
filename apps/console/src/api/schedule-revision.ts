import { createHmac } from 'node:crypto';
import type { ScheduleReport } from '@reeve/sdk';
import type { ConsoleState } from '../console-state.ts';
import { ApiError } from './api-error.ts';

type Signer = Pick<ConsoleState, 'secret'>;
type Definition = Partial<ScheduleReport>;

/** What a `PUT` replaces. */
const DEFINING = [
  'cron',
  'everyMs',
  'phaseMs',
  'timeZone',
  'spreadMs',
  'from',
  'until',
  'except',
  'times',
  'overlap',
  'missed',
  'lateMs',
  'pauseAfterFailures',
  'task',
] as const;

/** Identifies a definition. The hash has a key, because a plain one would confirm a guess of a masked value. */
export function toRevision({ secret }: Signer, schedule: Definition): string {
  const input = JSON.stringify(['schedule', ...DEFINING.map((field) => schedule[field])]);
  return createHmac('sha256', secret).update(input).digest().toString('base64url', 0, 16);
}

/** @throws ApiError `schedule_changed` */
export function requireRevision(state: Signer, expected: string | null, current: Definition | undefined): void {
  if (expected === (current === undefined ? null : toRevision(state, current))) return;
  const [message, advice] =
    expected === null
      ? ['A schedule with this name already exists.', 'Choose another name, or edit that schedule.']
      : [
          `The schedule was ${current ? 'changed' : 'deleted'} in the meantime, so your change was not saved.`,
          `${current ? 'Open' : 'Create'} it again, and repeat your change.`,
        ];
  throw new ApiError({ code: 'schedule_changed', advice }, message);
}
