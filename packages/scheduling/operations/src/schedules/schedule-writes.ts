import type { StoredSchedule } from '@reeve/schedules';
import type { Call } from '@reeve/sdk-core/connection/call';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import type { ScheduleStore, WriteResult } from '@reeve/task-store/schedules';
import type { Layout, NewTask, TaskId } from '@reeve/tasks';

/** The schedules package, which is loaded on first use. */
export type Library = typeof import('@reeve/schedules');

/** Maximum number of tries of a write that conflicts with others. */
const TRIES_MAX = 20;
const PAUSE_MS = 50;

/** Repeats a read-modify-write until it meets no concurrent change. @throws WriteConflict */
export async function retryOnConflict<T>(call: Call, work: (tries: number) => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await work(tries);
    } catch (error) {
      if (!(error instanceof WriteConflict) || tries >= TRIES_MAX) throw error;
      await call.pause(PAUSE_MS * tries * Math.random());
      call.check();
    }
  }
}

/** The schedule changed after it was read. */
class WriteConflict extends ReeveError {
  constructor() {
    super({ code: 'refused', reason: 'bad_version' }, 'The schedule keeps being changed concurrently. Try again.');
  }
}

/** Awaits a write. @throws WriteConflict, ReeveError `not_initialised` */
export async function requireWritten(write: Promise<WriteResult>, { root }: Layout): Promise<void> {
  const result = await write;
  if (result === 'changed_meanwhile') throw new WriteConflict();
  if (result === 'written') return;
  const advice = 'Start a master of this release first. It creates the znodes for schedules.';
  throw new ReeveError({ code: 'not_initialised', advice }, `Schedules are not initialised under ${root}.`);
}

/** @throws ReeveError `schedule_unknown` */
export async function readExisting(store: ScheduleStore, name: string): Promise<StoredSchedule> {
  const [stored] = await store.read([name]);
  if (stored === undefined) throw unknownSchedule(name);
  return stored;
}

export function unknownSchedule(name: string): ReeveError {
  const advice = 'List the schedules with "reeve schedules list".';
  return new ReeveError(
    { code: 'schedule_unknown', advice },
    `Unknown schedule ${JSON.stringify(name.slice(0, 200))}.`,
  );
}

/**
 * Submits tasks outside the regular ticks of a schedule. Returns the task that holds their unique key, if there is one.
 * It also waits briefly for the primary to create the progress record of a new schedule.
 */
export async function submitExtraTasks(
  store: ScheduleStore,
  { call, name, parallel = 1 }: { readonly call: Call; readonly name: string; readonly parallel?: number | undefined },
  buildTasks: (stored: StoredSchedule) => readonly NewTask[],
): Promise<TaskId | undefined> {
  return retryOnConflict(call, async (tries) => {
    const stored = await readExisting(store, name);
    const tasks = buildTasks(stored);
    const result = tasks.length === 0 ? 'written' : await store.submit(stored, tasks, parallel);
    if (result === 'written') return undefined;
    if (typeof result === 'object') return result.takenBy;
    if (result === 'changed_meanwhile' && tries < TRIES_MAX) throw new WriteConflict();
    const advice = 'Check that a master is running with "reeve status".';
    throw new ReeveError({ code: 'refused', advice }, `No master has loaded the schedule ${name} yet.`);
  });
}
