import type { Coordination, RequestOptions } from '@reeve/client';
import type { Schedule, ScheduleStore, StoredSchedule } from '@reeve/schedules';
import { TaskChangesStore } from '@reeve/task-store';
import type { Layout, TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { ScanOptions } from '../query/task-scan.ts';
import { fatesOf } from '../results/task-fates.ts';
import {
  type ApplyOptions,
  type ApplyReport,
  applyAll,
  type PutResult,
  putOver,
  schedulesOf,
  type Writing,
} from './schedule-apply.ts';
import { reportOf, type ScheduleReport, tasksBehind } from './schedule-report.ts';
import { checked, type ScheduleRequest, scheduleOf } from './schedule-request.ts';
import { backfillOf, submit, ticksToFill } from './backfill.ts';
import { ChangedMeanwhile, existing, repeated, TRIES_MAX, unknown, write } from './schedule-writes.ts';

/** What `put` has done. */
export interface PutReport extends ScheduleReport {
  readonly result: PutResult;
}

/** Which ticks to make up for. */
export interface BackfillOptions extends CallOptions {
  /** Inclusive. A text without a distance from UTC is what clocks in the zone of the schedule show. */
  readonly from: Date | number | string;
  /** Exclusive. */
  readonly until: Date | number | string;
  /** So many of the tasks may run at the same time, at most 100; unless given, one, or any number with overlap `allow`. */
  readonly parallel?: number | undefined;
  /** `dry`: only says which ticks they are. */
  readonly mode?: 'submit' | 'dry' | undefined;
}

/** A tick that a backfill has submitted, or would. */
export interface BackfilledTick {
  readonly at: number;
  readonly taskId: TaskId;
}

const TICKS_SHOWN = 5;

type Library = typeof import('@reeve/schedules');
type Scan = ScanOptions & { readonly client: Coordination };
type Work<T> = (store: ScheduleStore, library: Library, scan: Scan) => Promise<T>;

/** The schedules of a Reeve: what submits tasks at its times. Every call may be repeated. */
export class Schedules {
  readonly #link: ReconnectingClient;
  readonly #layout: Layout;

  constructor(link: ReconnectingClient, layout: Layout) {
    this.#link = link;
    this.#layout = layout;
  }

  /**
   * Makes a schedule, or changes it. The same again changes nothing, so programs may say it at each start.
   *
   * @example
   * await reeve.schedules.put('nightly', { cron: '30 2 * * *', timeZone: 'Europe/Berlin', task: { handler: 'report' } });
   */
  async put(name: string, request: ScheduleRequest, options?: CallOptions): Promise<PutReport> {
    const schedule = await scheduleOf(name, request);
    return this.#change(name, options, (writing, before) => putOver(writing, schedule, { before }));
  }

  /** The names of all schedules, sorted. */
  async names(options?: CallOptions): Promise<readonly string[]> {
    return this.#run(options, (store) => store.names());
  }

  /** All schedules, by name. */
  async list(options?: CallOptions): Promise<readonly ScheduleReport[]> {
    return this.#run(options, async (store, library, scan) => {
      const found = await store.read(await store.names());
      return reportsOf(
        found.filter((stored) => stored !== undefined),
        { library, scan, ticks: 1 },
      );
    });
  }

  /** One schedule. Rejects with `schedule_unknown`. */
  async get(name: string, options?: CallOptions): Promise<ScheduleReport> {
    return this.#run(options, async (store, library, scan) =>
      reportOfOne(await existing(store, name), { library, scan, ticks: TICKS_SHOWN }),
    );
  }

  /** When it is due next, milliseconds since the epoch. */
  async next(name: string, { count = TICKS_SHOWN, ...options }: CallOptions & { readonly count?: number } = {}) {
    return this.#run(options, async (store, library): Promise<readonly number[]> => {
      const fates = new Map();
      return reportOf(await existing(store, name), { library, now: Date.now(), ticks: count, fates }).next;
    });
  }

  /**
   * Submits a task now, whatever the rule says, also while the schedule is paused; it waits for those before it. Where its
   * unique key is taken it gives the task that has it: `joined`.
   * Pass `id` to make the call idempotent: if a task with that id exists, nothing is submitted.
   */
  async run(
    name: string,
    { id, ...options }: CallOptions & { readonly id?: string } = {},
  ): Promise<{ readonly taskId: TaskId; readonly joined?: true }> {
    const at = Date.now();
    const { newTaskId } = await import('../submit/task-id.ts');
    const taskId = id === undefined ? newTaskId() : (await import('../submit/task-request.ts')).taskIdOf(id);
    return this.#run(options, async (store, { buildTickSpec }) => {
      const tick = { name, at, lateMs: 0, missed: 0, reason: 'run' } as const;
      const submitted = await submit(store, { name }, ({ schedule }) => [
        { taskId, spec: buildTickSpec(schedule, tick, at) },
      ]);
      return 'takenBy' in submitted ? { taskId: submitted.takenBy, joined: true } : { taskId };
    });
  }

  /** Submits the ticks of a time that is over, by the present rule. Again, it adds nothing. */
  async backfill(name: string, { from, until, parallel, mode = 'submit', ...options }: BackfillOptions) {
    return this.#run(options, async (store, library): Promise<readonly BackfilledTick[]> => {
      const now = Date.now();
      const spanIn = ({ schedule }: StoredSchedule) => {
        const offsetAt = library.timeZone(schedule.timeZone);
        const momentIn = (moment: BackfillOptions['from']) => checked(() => library.parseTime(moment, offsetAt));
        return { from: momentIn(from), until: momentIn(until), library, now, parallel };
      };
      const told = ({ taskId, at }: BackfilledTick) => ({ taskId, at });
      if (mode === 'dry') {
        const stored = await existing(store, name);
        return ticksToFill(stored, spanIn(stored)).map(told);
      }
      const tasks = await submit(store, { name, parallel }, (stored) => backfillOf(stored, spanIn(stored)));
      return 'takenBy' in tasks ? [] : tasks.map(told);
    });
  }

  /** Submits nothing until `resume`. */
  async pause(name: string, { reason, ...options }: CallOptions & { readonly reason?: string } = {}) {
    const since = Date.now();
    return this.#edit(name, options, (schedule) => {
      const { afterPause: _, ...rest } = schedule;
      return schedule.paused ? schedule : { ...rest, paused: { since, ...(reason && { reason }) } };
    });
  }

  /** Goes on; `missed: 'submit'` makes up for the ticks of the pause, as the schedule does for missed ones. */
  async resume(name: string, { missed, ...options }: CallOptions & { readonly missed?: 'submit' | undefined } = {}) {
    return this.#edit(name, options, ({ paused, ...schedule }) => {
      if (paused === undefined) return schedule;
      return { ...schedule, ...(missed === 'submit' && { afterPause: 'missed' as const }) };
    });
  }

  /** Deletes a schedule; its tasks live on, unless they are to be cancelled. Rejects with `schedule_unknown`. */
  async delete(
    name: string,
    { tasks, ...options }: CallOptions & { readonly tasks?: 'cancel' | undefined } = {},
  ): Promise<void> {
    await this.#run(options, async (store, _, { client, request }) => {
      let unfinished: readonly TaskId[] = [];
      const remove = async () => {
        const stored = await existing(store, name);
        unfinished = stored.ticks?.record.unfinished ?? [];
        return store.remove(stored);
      };
      await write(repeated(remove), this.#layout);
      if (tasks === 'cancel') await new TaskChangesStore(client, this.#layout).cancel(unfinished, request);
    });
  }

  /** Puts many schedules after all have been checked, and deletes others of the same source where that is wanted. */
  async apply(
    requests: Readonly<Record<string, ScheduleRequest>>,
    options: ApplyOptions = {},
  ): Promise<readonly ApplyReport[]> {
    const wanted = await schedulesOf(requests);
    return this.#run(options, (store, library) => applyAll({ store, library, layout: this.#layout }, wanted, options));
  }

  async #edit(name: string, options: CallOptions, change: (schedule: Schedule) => Schedule): Promise<ScheduleReport> {
    return this.#change(name, options, async ({ store, library: { encodeSchedule } }, before) => {
      if (before === undefined) throw unknown(name);
      const wanted = change(before.schedule);
      if (encodeSchedule(wanted).equals(encodeSchedule(before.schedule))) return 'unchanged';
      await write(store.write(wanted, before), this.#layout);
      return 'changed';
    });
  }

  /** Reads, changes and reads again, until nobody else has written in between. */
  async #change(
    name: string,
    options: CallOptions | undefined,
    change: (writing: Writing, before: StoredSchedule | undefined) => Promise<PutResult>,
  ): Promise<PutReport> {
    return this.#run(options, async (store, library, scan) => {
      for (let tries = 1; ; tries += 1) {
        const [before] = await store.read([name]);
        try {
          const result = await change({ store, library, layout: this.#layout }, before);
          const after = await existing(store, name);
          return { ...(await reportOfOne(after, { library, scan, ticks: TICKS_SHOWN })), result };
        } catch (error) {
          if (!(error instanceof ChangedMeanwhile) || tries >= TRIES_MAX) throw error;
        }
      }
    });
  }

  #run<T>(options: CallOptions | undefined, work: Work<T>): Promise<T> {
    return this.#link.run(async (client: Coordination, request: RequestOptions) => {
      // Programs without schedules do not load the library.
      const library = await import('@reeve/schedules');
      const scan = { client, layout: this.#layout, request };
      return work(new library.ScheduleStore(client, this.#layout, request), library, scan);
    }, options);
  }
}

interface Reporting {
  readonly library: Library;
  readonly scan: Scan;
  readonly ticks: number;
}

async function reportsOf(
  found: readonly StoredSchedule[],
  { library, scan, ticks }: Reporting,
): Promise<readonly ScheduleReport[]> {
  const fates = await fatesOf(scan.client, scan, [...new Set(found.flatMap(tasksBehind))]);
  const now = Date.now();
  return found.map((stored) => reportOf(stored, { library, now, ticks, fates }));
}

async function reportOfOne(stored: StoredSchedule, reporting: Reporting): Promise<ScheduleReport> {
  const [report] = await reportsOf([stored], reporting);
  return report as ScheduleReport;
}
