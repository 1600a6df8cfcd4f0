import type { ValueCodec } from '@reeve/base/values';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { Schedule, StoredSchedule } from '@reeve/schedules';
import { type AuditedCall, audited, toAuthor } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { decryptReport, encryptSpec } from '@reeve/sdk-core/encryption/tasks';
import { UsedIdFinder } from '@reeve/sdk-core/history/used-ids';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import { getCodec } from '@reeve/sdk-core/values/connection-codec';
import { decodeReport } from '@reeve/sdk-core/values/stored-forms';
import { TaskChangesStore } from '@reeve/task-store';
import type { ScheduleStore } from '@reeve/task-store/schedules';
import type { Layout, TaskId } from '@reeve/tasks';
import {
  type BackfilledTick,
  type BackfillOptions,
  buildBackfillTasks,
  type PlannedBackfill,
  planBackfill,
  type Scan,
} from './backfill.ts';
import {
  type ApplyOptions,
  type ApplyReport,
  applyAll,
  buildSchedules,
  type PutOptions,
  type PutResult,
  putSchedule,
  type WriteContext,
} from './schedule-apply.ts';
import { buildReport, listRelevantTasks, type ScheduleReport } from './schedule-report.ts';
import {
  type AnyScheduleRequest,
  buildSchedule,
  type HandlerScheduleRequest,
  type ScheduleRequest,
} from './schedule-request.ts';
import {
  type Library,
  readExisting,
  requireWritten,
  retryOnConflict,
  submitExtraTasks,
  TRIES_MAX,
  unknownSchedule,
  WriteConflict,
} from './schedule-writes.ts';
import { readTaskFates } from './task-fates.ts';

/** The result of `schedules.put()`. */
export interface PutReport extends ScheduleReport {
  readonly result: PutResult;
}

export type { BackfilledTick, BackfillOptions };

const TICKS_SHOWN = 5;
const AUTHOR_NAMES_MAX = 20;
const AUTHOR_LENGTH_MAX = 1_000;

type Work<T> = (store: ScheduleStore, library: Library, scan: Scan) => Promise<T>;

/** Manages schedules, which submit tasks at recurring times. */
export class Schedules {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #usedIds: UsedIdFinder;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
    this.#usedIds = new UsedIdFinder(connection, layout);
  }

  /**
   * Creates or updates a schedule. It is idempotent, so an application can call it at every start.
   *
   * @example
   * await reeve.schedules.put('nightly', { cron: '30 2 * * *', timeZone: 'Europe/Berlin', task: { handler: 'report' } });
   */
  put<Input, Payload, Result>(
    name: string,
    request: HandlerScheduleRequest<Input, Payload, Result>,
    options?: PutOptions,
  ): Promise<PutReport>;
  put(name: string, request: ScheduleRequest, options?: PutOptions): Promise<PutReport>;
  async put(name: string, request: AnyScheduleRequest, given: PutOptions = {}): Promise<PutReport> {
    const { by: author, check, ...options } = takeOptions(given, 'schedules.put()', ['by', 'check']);
    const by = parseAuthor(author);
    const schedule = await this.#encrypt(await buildSchedule(name, request, this.#codec));
    return this.#audited(
      { action: 'schedule.put', call: 'schedules.put()', by: by[0], object: `schedule:${name}`, isChange: isChanged },
      () =>
        this.#change(name, options, async (context, before) => {
          // A repeat after a lost reply finds its own write, and replaces nothing.
          if (check && (await putSchedule(context, schedule, { before, mode: 'dry' })) !== 'unchanged')
            check(
              before &&
                (await this.#open(
                  buildReport(before, { library: context.library, now: Date.now(), ticks: 0, fates: new Map() }),
                )),
            );
          return putSchedule({ ...context, by }, schedule, { before });
        }),
    );
  }

  /** The name is the scope, so that applying an unchanged schedule changes nothing. */
  async #encrypt(schedule: Schedule): Promise<Schedule> {
    return { ...schedule, task: await encryptSpec(this.#connection.keyring, schedule.task, schedule.name) };
  }

  /** Lists the names of all schedules, sorted. */
  async names(given?: CallOptions): Promise<readonly string[]> {
    const options = takeOptions(given, 'schedules.names()');
    return this.#run(options, (store) => store.names());
  }

  /** Lists all schedules, sorted by name. */
  async list(given?: CallOptions): Promise<readonly ScheduleReport[]> {
    const options = takeOptions(given, 'schedules.list()');
    const reports = await this.#run(options, async (store, library, scan) => {
      const found = await store.read(await store.names());
      return buildReports(
        found.filter((stored) => stored !== undefined),
        { library, scan, ticks: 1 },
      );
    });
    return Promise.all(reports.map((report) => this.#open(report)));
  }

  /** Returns one schedule. Rejects with `schedule_unknown`. */
  async get(name: string, given?: CallOptions): Promise<ScheduleReport> {
    const options = takeOptions(given, 'schedules.get()');
    const report = await this.#run(options, async (store, library, scan) =>
      buildOneReport(await readExisting(store, name), { library, scan, ticks: TICKS_SHOWN }),
    );
    return this.#open(report);
  }

  /** Returns the next run times, in milliseconds since the epoch. */
  async next(name: string, given: CallOptions & { readonly count?: number } = {}) {
    const { count = TICKS_SHOWN, ...options } = takeOptions(given, 'schedules.next()', ['count']);
    return this.#run(options, async (store, library): Promise<readonly number[]> => {
      const fates = new Map();
      return buildReport(await readExisting(store, name), { library, now: Date.now(), ticks: count, fates }).next;
    });
  }

  /**
   * Submits the schedule's task now, even if the schedule is paused. The task waits for earlier ones, unless overlap is
   * allowed. If its unique key is taken, returns the task that holds it, with `joined`.
   * Pass `id` to make the call idempotent: if a task with that id exists, nothing is submitted.
   */
  async run(
    name: string,
    given: CallOptions & { readonly id?: string } = {},
  ): Promise<{ readonly taskId: TaskId; readonly joined?: true }> {
    const { id, ...options } = takeOptions(given, 'schedules.run()', ['id']);
    const at = Date.now();
    const { newTaskId, taskIdOf } = await import('@reeve/sdk-core/submit/task-id');
    const taskId = id === undefined ? newTaskId() : taskIdOf(id);
    return this.#audited({ action: 'schedule.run', call: 'schedules.run()', object: `schedule:${name}` }, () =>
      this.#run(options, async (store, { buildTickSpec, findOwnProgress, findPeriodStart }) => {
        if (id !== undefined && (await this.#usedIds.find([taskId], options))?.archived.has(taskId)) return { taskId };
        const tick = { name, at, lateMs: 0, missed: 0, reason: 'run' } as const;
        const takenBy = await submitExtraTasks(store, { name }, ({ schedule, ticks, czxid }) => {
          const previousAt = findPeriodStart(schedule, findOwnProgress(ticks?.record, czxid), at);
          const spec = buildTickSpec(schedule, { ...tick, ...(previousAt !== undefined && { previousAt }) }, at);
          return [{ taskId, spec }];
        });
        return takenBy === undefined ? { taskId } : { taskId: takenBy, joined: true };
      }),
    );
  }

  /**
   * Submits the past ticks in a range, by the current rule, and returns every tick in it. A tick is `skipped` if its scheduled
   * task succeeded or is unfinished, or if it was backfilled before; see `rerun`.
   */
  async backfill(name: string, given: BackfillOptions): Promise<readonly BackfilledTick[]> {
    const backfill = takeOptions(given, 'schedules.backfill()', ['from', 'until', 'parallel', 'rerun', 'mode']);
    const { from: _, until: __, rerun: ___, parallel, mode, ...options } = backfill;
    let plan: readonly PlannedBackfill[] | undefined;
    return this.#audited(
      {
        action: 'schedule.backfill',
        call: 'schedules.backfill()',
        object: `schedule:${name}`,
        isChange: () => mode !== 'dry',
      },
      () =>
        this.#run(options, async (store, library, scan) => {
          // A retry after a lost reply keeps the plan, or it would mistake its own tasks for earlier ones.
          plan ??= await planBackfill(await readExisting(store, name), backfill, {
            library,
            scan,
            usedIds: this.#usedIds,
          });
          const ticks = plan;
          if (mode !== 'dry')
            await submitExtraTasks(store, { name, parallel }, ({ schedule }) =>
              buildBackfillTasks(schedule, ticks, { library, parallel }),
            );
          return ticks.map(({ report }) => report);
        }),
    );
  }

  /** Pauses a schedule until `resume()`. */
  async pause(name: string, given: CallOptions & { readonly reason?: string } = {}) {
    const { reason, ...options } = takeOptions(given, 'schedules.pause()', ['reason']);
    const since = Date.now();
    return this.#audited({ action: 'schedule.pause', call: 'schedules.pause()', object: `schedule:${name}` }, () =>
      this.#edit(name, options, (schedule) => {
        const { afterPause: _, ...rest } = schedule;
        return schedule.paused ? schedule : { ...rest, paused: { since, ...(reason && { reason }) } };
      }),
    );
  }

  /** Resumes a schedule. With `missed: 'submit'`, the ticks of the pause are handled by the schedule's `missed` policy. */
  async resume(name: string, given: CallOptions & { readonly missed?: 'submit' | undefined } = {}) {
    const { missed, ...options } = takeOptions(given, 'schedules.resume()', ['missed']);
    return this.#audited({ action: 'schedule.resume', call: 'schedules.resume()', object: `schedule:${name}` }, () =>
      this.#edit(name, options, ({ paused, ...schedule }) => {
        if (paused === undefined) return schedule;
        return { ...schedule, ...(missed === 'submit' && { afterPause: 'missed' as const }) };
      }),
    );
  }

  /** Deletes a schedule. Its tasks keep running, unless `tasks` is `cancel`. Rejects with `schedule_unknown`. */
  async delete(name: string, given: CallOptions & { readonly tasks?: 'cancel' | undefined } = {}): Promise<void> {
    const { tasks, ...options } = takeOptions(given, 'schedules.delete()', ['tasks']);
    await this.#audited({ action: 'schedule.delete', call: 'schedules.delete()', object: `schedule:${name}` }, () =>
      this.#run(options, async (store, _, { client, request }) => {
        let unfinished: readonly TaskId[] = [];
        const remove = async () => {
          const stored = await readExisting(store, name);
          unfinished = stored.ticks?.record.unfinished ?? [];
          return store.remove(stored);
        };
        await requireWritten(retryOnConflict(remove), this.#layout);
        if (tasks === 'cancel') await new TaskChangesStore(client, this.#layout).cancel(unfinished, request);
      }),
    );
  }

  /** Validates several schedules, then creates or updates them. With `prune`, deletes the others from the same source. */
  async apply(
    requests: Readonly<Record<string, AnyScheduleRequest>>,
    given: ApplyOptions = {},
  ): Promise<readonly ApplyReport[]> {
    const options = takeOptions(given, 'schedules.apply()', ['by', 'source', 'conflicts', 'prune', 'mode']);
    const by = parseAuthor(options.by);
    const wanted = await Promise.all(
      (await buildSchedules(requests, this.#codec)).map((schedule) => this.#encrypt(schedule)),
    );
    return this.#audited(
      {
        action: 'schedule.apply',
        call: 'schedules.apply()',
        by: by[0],
        about: { names: wanted.map(({ name }) => name) },
        isChange: (reports) => options.mode !== 'dry' && reports.some(isChanged),
      },
      () =>
        this.#run(options, (store, library) => applyAll({ store, library, layout: this.#layout, by }, wanted, options)),
    );
  }

  async #edit(name: string, options: CallOptions, change: (schedule: Schedule) => Schedule): Promise<ScheduleReport> {
    return this.#change(name, options, async ({ store, library: { encodeSchedule } }, before) => {
      if (before === undefined) throw unknownSchedule(name);
      const wanted = change(before.schedule);
      if (encodeSchedule(wanted).equals(encodeSchedule(before.schedule))) return 'unchanged';
      await requireWritten(store.write(wanted, before), this.#layout);
      return 'changed';
    });
  }

  /** Runs a read-modify-write, and repeats it after a concurrent change. */
  async #change(
    name: string,
    options: CallOptions | undefined,
    change: (context: WriteContext, before: StoredSchedule | undefined) => Promise<PutResult>,
  ): Promise<PutReport> {
    const report = await this.#run(options, async (store, library, scan) => {
      for (let tries = 1; ; tries += 1) {
        const [before] = await store.read([name]);
        try {
          const result = await change({ store, library, layout: this.#layout }, before);
          const after = await readExisting(store, name);
          return {
            ...(await buildOneReport(after, { library, scan, ticks: TICKS_SHOWN })),
            result,
          };
        } catch (error) {
          if (!(error instanceof WriteConflict) || tries >= TRIES_MAX) throw error;
        }
      }
    });
    return this.#open(report);
  }

  get #codec(): ValueCodec {
    return getCodec(this.#connection);
  }

  /** Returns a report with the payload as it was submitted. */
  async #open<Report extends ScheduleReport>(stored: Report): Promise<Report> {
    const report = await decryptReport(this.#connection, stored);
    return { ...report, task: decodeReport(this.#codec, { spec: report.task }).spec };
  }

  #run<T>(options: CallOptions | undefined, work: Work<T>): Promise<T> {
    return this.#connection.run(async (client: Coordination, request: RequestOptions) => {
      // Applications without schedules do not load these modules.
      const library = await import('@reeve/schedules');
      const stores = await import('@reeve/task-store/schedules');
      const scan = { client, layout: this.#layout, request };
      return work(new stores.ScheduleStore(client, this.#layout, request), library, scan);
    }, options);
  }

  #audited<T>(call: AuditedCall<NoInfer<T>>, change: () => Promise<T>): Promise<T> {
    return audited({ connection: this.#connection, root: this.#layout.root }, call, change);
  }
}

interface ReportContext {
  readonly library: Library;
  readonly scan: Scan;
  readonly ticks: number;
}

async function buildReports(
  found: readonly StoredSchedule[],
  { library, scan, ticks }: ReportContext,
): Promise<readonly ScheduleReport[]> {
  const fates = await readTaskFates(scan.client, scan, [...new Set(found.flatMap(listRelevantTasks))]);
  const now = Date.now();
  return found.map((stored) => buildReport(stored, { library, now, ticks, fates }));
}

async function buildOneReport(stored: StoredSchedule, reporting: ReportContext): Promise<ScheduleReport> {
  const [report] = await buildReports([stored], reporting);
  return report as ScheduleReport;
}

function parseAuthor(by: PutOptions['by'] = toAuthor(undefined)): readonly string[] {
  const names = [by].flat();
  const isName = (name: unknown) => typeof name === 'string' && name !== '' && name.length <= AUTHOR_LENGTH_MAX;
  if (names.length > 0 && names.length <= AUTHOR_NAMES_MAX && names.every(isName)) return names;
  throw invalidArgument(
    `"by" must be a name, or up to ${AUTHOR_NAMES_MAX} names, of 1 to ${AUTHOR_LENGTH_MAX} characters.`,
  );
}

function isChanged({ result }: { readonly result: string }): boolean {
  return result !== 'unchanged';
}
