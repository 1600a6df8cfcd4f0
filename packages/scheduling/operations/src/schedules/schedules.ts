import type { Schedule, StoredSchedule } from '@reeve/schedules';
import { audited, toAuthor } from '@reeve/sdk-core/audit/audited';
import type { Call, CallOptions } from '@reeve/sdk-core/connection/call';
import type { Session } from '@reeve/sdk-core/connection/session-access';
import { decryptReport, encryptSpec } from '@reeve/sdk-core/encryption/tasks';
import { UsedIdFinder } from '@reeve/sdk-core/history/used-ids';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import { invalidArgument, requireChoice } from '@reeve/sdk-core/submit/argument-checks';
import { newTaskId, taskIdOf } from '@reeve/sdk-core/submit/task-id';
import { decodeReport } from '@reeve/sdk-core/values/stored-forms';
import { TaskChangesStore } from '@reeve/task-store';
import type { ScheduleStore } from '@reeve/task-store/schedules';
import type { TaskId } from '@reeve/tasks';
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
  unknownSchedule,
} from './schedule-writes.ts';
import { readTaskFates } from './task-fates.ts';

/** The result of `schedules.put()`. */
export interface PutReport extends ScheduleReport {
  readonly result: PutResult;
}

const TICKS_SHOWN = 5;
const AUTHOR_NAMES_MAX = 20;
const AUTHOR_LENGTH_MAX = 1_000;

type Change = (context: WriteContext, before: StoredSchedule | undefined) => Promise<PutResult>;

type Work<T> = (store: ScheduleStore, library: Library, scan: Scan & { readonly call: Call }) => Promise<T>;

/** Manages schedules, which submit tasks at recurring times. */
export class Schedules {
  readonly #session: Session;
  readonly #usedIds: UsedIdFinder;

  constructor(session: Session) {
    this.#session = session;
    this.#usedIds = new UsedIdFinder(session.connection, session.layout);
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
    const schedule = await this.#encrypt(await buildSchedule(name, request, this.#session.connection.codec));
    const put: Change = async (context, before) => {
      // A repeat after a lost reply finds its own write, and replaces nothing.
      if (check && (await putSchedule(context, schedule, { before, mode: 'dry' })) !== 'unchanged') {
        const reporting = { library: context.library, now: Date.now(), ticks: 0, fates: new Map() };
        check(before && (await this.#open(buildReport(before, reporting))));
      }
      return putSchedule({ ...context, by }, schedule, { before });
    };
    const call = { ...describeCall('put', name), by: by[0], isChange: isChanged };
    return audited(this.#session, call, () => this.#change(name, options, put));
  }

  /** The name is the scope, so that applying an unchanged schedule changes nothing. */
  async #encrypt(schedule: Schedule): Promise<Schedule> {
    return { ...schedule, task: await encryptSpec(this.#session.connection.keyring, schedule.task, schedule.name) };
  }

  /** Lists the names of all schedules, sorted. */
  async names(given?: CallOptions): Promise<readonly string[]> {
    return this.#run(takeOptions(given, 'schedules.names()'), (store) => store.names());
  }

  /** Lists all schedules, sorted by name. */
  async list(given?: CallOptions): Promise<readonly ScheduleReport[]> {
    const options = takeOptions(given, 'schedules.list()');
    const reports = await this.#run(options, async (store, library, scan) => {
      const found = (await store.read(await store.names())).filter((stored) => stored !== undefined);
      return buildReports(found, { library, scan, ticks: 1 });
    });
    return Promise.all(reports.map((report) => this.#open(report)));
  }

  /** Returns one schedule. Rejects with `schedule_unknown`. */
  async get(name: string, given?: CallOptions): Promise<ScheduleReport> {
    const options = takeOptions(given, 'schedules.get()');
    const report = await this.#run(options, (store, library, scan) => readReport(store, name, { library, scan }));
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
    const taskId = id === undefined ? newTaskId() : taskIdOf(id);
    return audited(this.#session, describeCall('run', name), () =>
      this.#run(options, async (store, { buildTickSpec, findOwnProgress, findPeriodStart }, { call }) => {
        if (id !== undefined && (await this.#usedIds.find([taskId], options))?.archived.has(taskId)) return { taskId };
        const tick = { name, at, lateMs: 0, missed: 0, reason: 'run' } as const;
        const takenBy = await submitExtraTasks(store, { call, name }, ({ schedule, ticks, czxid }) => {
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
    const { from: _, until: __, rerun, parallel, mode, ...options } = backfill;
    requireChoice(rerun, 'rerun', ['failed', 'all']);
    requireChoice(mode, 'mode', ['submit', 'dry']);
    let plan: readonly PlannedBackfill[] | undefined;
    const submit: Work<readonly BackfilledTick[]> = async (store, library, scan) => {
      const lookup = { library, scan, usedIds: this.#usedIds };
      // A retry after a lost reply keeps the plan, or it would mistake its own tasks for earlier ones.
      plan ??= await planBackfill(await readExisting(store, name), backfill, lookup);
      const ticks = plan;
      if (mode !== 'dry')
        await submitExtraTasks(store, { call: scan.call, name, parallel }, ({ schedule }) =>
          buildBackfillTasks(schedule, ticks, { library, parallel }),
        );
      return ticks.map(({ report }) => report);
    };
    const call = { ...describeCall('backfill', name), isChange: () => mode !== 'dry' };
    return audited(this.#session, call, () => this.#run(options, submit));
  }

  /** Pauses a schedule until `resume()`. */
  async pause(name: string, given: CallOptions & { readonly reason?: string } = {}) {
    const { reason, ...options } = takeOptions(given, 'schedules.pause()', ['reason']);
    const since = Date.now();
    return audited(this.#session, describeCall('pause', name), () =>
      this.#edit(name, options, (schedule) => {
        const { afterPause: _, ...rest } = schedule;
        return schedule.paused ? schedule : { ...rest, paused: { since, ...(reason && { reason }) } };
      }),
    );
  }

  /** Resumes a schedule. With `missed: 'submit'`, the ticks of the pause are handled by the schedule's `missed` policy. */
  async resume(name: string, given: CallOptions & { readonly missed?: 'submit' | undefined } = {}) {
    const { missed, ...options } = takeOptions(given, 'schedules.resume()', ['missed']);
    requireChoice(missed, 'missed', ['submit']);
    return audited(this.#session, describeCall('resume', name), () =>
      this.#edit(name, options, ({ paused, ...schedule }) => {
        if (paused === undefined) return schedule;
        return { ...schedule, ...(missed === 'submit' && { afterPause: 'missed' as const }) };
      }),
    );
  }

  /** Deletes a schedule. Its tasks keep running, unless `tasks` is `cancel`. Rejects with `schedule_unknown`. */
  async delete(name: string, given: CallOptions & { readonly tasks?: 'cancel' | undefined } = {}): Promise<void> {
    const { tasks, ...options } = takeOptions(given, 'schedules.delete()', ['tasks']);
    requireChoice(tasks, 'tasks', ['cancel']);
    await audited(this.#session, describeCall('delete', name), () =>
      this.#run(options, async (store, _, { client, layout, request, call }) => {
        const unfinished = await retryOnConflict(call, async () => {
          const stored = await readExisting(store, name);
          await requireWritten(store.remove(stored), layout);
          return stored.ticks?.record.unfinished ?? [];
        });
        if (tasks === 'cancel') await new TaskChangesStore(client, layout).cancel(unfinished, request);
      }),
    );
  }

  /** Validates several schedules, then creates or updates them. With `prune`, deletes the others from the same source. */
  async apply(
    requests: Readonly<Record<string, AnyScheduleRequest>>,
    given: ApplyOptions = {},
  ): Promise<readonly ApplyReport[]> {
    const options = takeOptions(given, 'schedules.apply()', ['by', 'source', 'conflicts', 'prune', 'mode']);
    requireChoice(options.conflicts, 'conflicts', ['refuse']);
    requireChoice(options.prune, 'prune', ['others']);
    requireChoice(options.mode, 'mode', ['dry']);
    const by = parseAuthor(options.by);
    const built = await buildSchedules(requests, this.#session.connection.codec);
    const wanted = await Promise.all(built.map((schedule) => this.#encrypt(schedule)));
    const isChange = (reports: readonly ApplyReport[]) => options.mode !== 'dry' && reports.some(isChanged);
    const facts = { by: by[0], about: { names: wanted.map(({ name }) => name) }, isChange };
    return audited(this.#session, { action: 'schedule.apply', call: 'schedules.apply()', ...facts }, () =>
      this.#run(options, (store, library, { layout, call }) =>
        applyAll({ store, library, layout, call, by }, wanted, options),
      ),
    );
  }

  async #edit(name: string, options: CallOptions, change: (schedule: Schedule) => Schedule): Promise<ScheduleReport> {
    return this.#change(name, options, async ({ store, layout, library: { encodeSchedule } }, before) => {
      if (before === undefined) throw unknownSchedule(name);
      const wanted = change(before.schedule);
      if (encodeSchedule(wanted).equals(encodeSchedule(before.schedule))) return 'unchanged';
      await requireWritten(store.write(wanted, before), layout);
      return 'changed';
    });
  }

  /** Runs a read-modify-write, and repeats it after a concurrent change. */
  async #change(name: string, options: CallOptions, change: Change): Promise<PutReport> {
    const report = await this.#run(options, (store, library, scan) =>
      retryOnConflict(scan.call, async () => {
        const [before] = await store.read([name]);
        const result = await change({ store, library, layout: scan.layout, call: scan.call }, before);
        return { ...(await readReport(store, name, { library, scan })), result };
      }),
    );
    return this.#open(report);
  }

  /** Returns a report with the payload as it was submitted. */
  async #open<Report extends ScheduleReport>(stored: Report): Promise<Report> {
    const report = await decryptReport(this.#session.connection, stored);
    return { ...report, task: decodeReport(this.#session.connection.codec, { spec: report.task }).spec };
  }

  #run<T>(options: CallOptions | undefined, work: Work<T>): Promise<T> {
    const { connection, layout } = this.#session;
    return connection.run(async (client, request, call) => {
      // Applications without schedules do not load these modules.
      const library = await import('@reeve/schedules');
      const stores = await import('@reeve/task-store/schedules');
      return work(new stores.ScheduleStore(client, layout, request), library, { client, layout, request, call });
    }, options);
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

async function readReport(store: ScheduleStore, name: string, context: Omit<ReportContext, 'ticks'>) {
  const [report] = await buildReports([await readExisting(store, name)], { ...context, ticks: TICKS_SHOWN });
  return report as ScheduleReport;
}

function describeCall(verb: 'put' | 'run' | 'backfill' | 'pause' | 'resume' | 'delete', name: string) {
  return { action: `schedule.${verb}`, call: `schedules.${verb}()`, object: `schedule:${name}` } as const;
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
