import type { ScheduleStore, StoredSchedule } from '@reeve/schedules';
import type { Layout } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';

/** How often something is tried that others write too. */
export const TRIES_MAX = 20;
const PAUSE_MS = 50;

/** Tries again, until nobody else has written in between. */
export async function repeated<T extends Submitted>(work: () => Promise<T>): Promise<T> {
  const { sleep } = await import('@reeve/base/timers');
  for (let tries = 1; ; tries += 1) {
    const written = await work();
    if (written !== 'changed_meanwhile' || tries >= TRIES_MAX) return written;
    await sleep(PAUSE_MS * tries * Math.random());
  }
}

/** Somebody else has written in between: what was read is to be read again. */
export class ChangedMeanwhile extends ReeveError {
  constructor() {
    super({ code: 'refused', reason: 'bad_version' }, 'others change this schedule all the time');
  }
}

export type Written = Awaited<ReturnType<ScheduleStore['write']>>;
export type Submitted = Awaited<ReturnType<ScheduleStore['submit']>>;

/** Waits for a write; throws `ChangedMeanwhile`, or why schedules cannot be written. */
export async function write(writing: Promise<Written>, { root }: Layout): Promise<void> {
  const written = await writing;
  if (written === 'changed_meanwhile') throw new ChangedMeanwhile();
  if (written === 'written') return;
  const advice = 'Start a master of this release first: it makes the place for schedules.';
  throw new ReeveError({ code: 'not_initialised', advice }, `no master below ${root} keeps schedules`);
}

/** A schedule as it is stored. Throws `schedule_unknown`. */
export async function existing(store: ScheduleStore, name: string): Promise<StoredSchedule> {
  const [stored] = await store.read([name]);
  if (stored === undefined) throw unknown(name);
  return stored;
}

/** There is no schedule of this name. */
export function unknown(name: string): ReeveError {
  const advice = '"reeve schedules list" shows what there is.';
  return new ReeveError({ code: 'schedule_unknown', advice }, `there is no schedule ${JSON.stringify(name)}`);
}
