import type { Coordination } from '@reeve/client';
import type { PastTask, PlannedTick, Schedule, StoredSchedule } from '@reeve/schedules';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { UsedIdFinder } from '@reeve/sdk-core/history/used-ids';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';
import type { ScanOptions } from '@reeve/sdk-core/waiting/task-scan';
import { existAll, TaskStore } from '@reeve/task-store';
import { findValue, type NewTask, type Outcome, type TaskId } from '@reeve/tasks';
import { asInvalidSchedule } from './schedule-request.ts';
import type { Library } from './schedule-writes.ts';

export type Scan = ScanOptions & { readonly client: Coordination };

/** Options of `schedules.backfill()`. */
export interface BackfillOptions extends CallOptions {
  /** The start, inclusive. A string without a UTC offset is in the schedule's time zone. */
  readonly from: Date | number | string;
  /** The end, exclusive. */
  readonly until: Date | number | string;
  /** Maximum number of concurrent tasks, up to 100. Default: 1, or unlimited with overlap `allow`. */
  readonly parallel?: number | undefined;
  /** Also submits ticks whose task has finished: `failed` for those that did not succeed, or `all`. */
  readonly rerun?: 'failed' | 'all' | undefined;
  /** `dry` reports the ticks without submitting them. */
  readonly mode?: 'submit' | 'dry' | undefined;
}

/** A tick within the range of a backfill. */
export interface BackfilledTick {
  /** The scheduled time, in milliseconds since the epoch. */
  readonly at: number;
  /** The submitted task, or the existing one if the tick was skipped. */
  readonly taskId: TaskId;
  /** Set if nothing was submitted because the tick already has a task: the state of that task. */
  readonly skipped?: 'unfinished' | Outcome;
  /** Set if the tick runs again: the id of its previous task. */
  readonly repeats?: TaskId;
  /** Set if the schedule may have run this tick before, but neither the coordinators nor history have a task of it. Only `rerun: 'all'` submits it. */
  readonly mayRepeat?: true;
}

export interface PlannedBackfill {
  readonly tick: PlannedTick;
  readonly report: BackfilledTick;
}

/** What is known about the earlier tasks of a tick. */
interface TickHistory {
  readonly tick: PlannedTick;
  readonly tasks: PastTask[];
  /** The number of backfills that have been found. */
  backfills: number;
}

/** Where the earlier tasks are looked up. */
interface Lookup {
  readonly scan: Scan;
  readonly usedIds: UsedIdFinder;
  readonly options: CallOptions;
}

interface Range {
  readonly from: number;
  readonly until: number;
}

const TICKS_MAX = 10_000;
const PARALLEL_MAX = 100;

/** Decides for each tick in the range whether to submit it, and under which id. */
export async function planBackfill(
  stored: StoredSchedule,
  options: BackfillOptions,
  { library, scan, usedIds }: Omit<Lookup, 'options'> & { readonly library: Library },
): Promise<readonly PlannedBackfill[]> {
  const lookup = { scan, usedIds, options };
  const { schedule, czxid } = stored;
  const parse = (time: BackfillOptions['from']) =>
    asInvalidSchedule(() => library.parseTime(time, library.timeZone(schedule.timeZone)));
  const range = { from: parse(options.from), until: parse(options.until) };
  checkBackfill(schedule, { ...options, ...range });
  const histories = listTicks(schedule, range, library).map((tick): TickHistory => ({ tick, tasks: [], backfills: 0 }));
  const identify = ({ tick }: TickHistory) => ({ name: schedule.name, czxid, at: tick.at });
  const nextId = (history: TickHistory) => library.backfillTaskId(identify(history), history.backfills);
  await addTasks(histories, { ...lookup, isBackfill: false }, (history) => library.tickTaskId(identify(history)));
  await addTasks(histories, { ...lookup, isBackfill: true }, (history, index) =>
    library.rangeBackfillTaskId(identify(history), { ...range, index }),
  );
  for (let open: readonly TickHistory[] = histories; open.length > 0;) {
    open = await addTasks(open, { ...lookup, isBackfill: true }, nextId);
    for (const history of open) history.backfills += 1;
  }
  const plan = histories.map((history): PlannedBackfill => {
    const { tick, tasks } = history;
    const { at } = tick;
    const covering = library.findCoveringTask(tasks, options.rerun);
    if (covering !== undefined) return { tick, report: { at, taskId: covering.taskId, skipped: covering.state } };
    const repeats = tasks.at(-1)?.taskId;
    const mayRepeat = repeats === undefined && library.mayHaveSubmitted(stored, at);
    return {
      tick,
      report: { at, taskId: nextId(history), ...(repeats && { repeats }), ...(mayRepeat && { mayRepeat }) },
    };
  });
  if (options.mode !== 'dry' && options.rerun !== 'all') refuseUnknownTicks(plan);
  return plan;
}

/** @throws ReeveError `invalid_argument` if a tick may have succeeded, although no task of it is left */
function refuseUnknownTicks(plan: readonly PlannedBackfill[]): void {
  const times = plan.flatMap(({ report }) => (report.mayRepeat ? new Date(report.at).toISOString() : []));
  if (times.length === 0) return;
  const which =
    times.length === 1 ? `The run at ${times[0]}` : `${times.length} runs from ${times[0]} to ${times.at(-1)}`;
  const advice = "Narrow the range, or repeat every finished run in it with --rerun all (`rerun: 'all'`).";
  const message = `${which} may have run before: the schedule was active then, but no task is retained or archived.`;
  throw invalidArgument(message, { advice });
}

export function buildBackfillTasks(
  schedule: Schedule,
  plan: readonly PlannedBackfill[],
  { library, parallel }: { readonly library: Library; readonly parallel: number | undefined },
): readonly NewTask[] {
  const now = Date.now();
  const submitted = plan.filter(({ report }) => report.skipped === undefined);
  return submitted.map(({ tick: planned, report: { taskId } }, index) => {
    const tick = { ...library.toScheduleTick(schedule, planned, now), reason: 'backfill' } as const;
    const spec =
      parallel === undefined
        ? library.buildTickSpec(schedule, tick, now)
        : library.buildLaneSpec(schedule, index % parallel, { tick, now });
    return { taskId, spec };
  });
}

/** Looks up one candidate id per tick, and records the tasks that exist or are archived. Returns the ticks that had one. */
async function addTasks(
  histories: readonly TickHistory[],
  { scan: { client, layout, request }, usedIds, options, isBackfill }: Lookup & { readonly isBackfill: boolean },
  candidateId: (history: TickHistory, index: number) => TaskId,
): Promise<readonly TickHistory[]> {
  const candidates = histories.map((history, index) => ({ history, taskId: candidateId(history, index) }));
  const taskIds = candidates.map(({ taskId }) => taskId);
  const paths = taskIds.map((taskId) => layout.task(taskId));
  const exists = await existAll(client, paths, request);
  const live = taskIds.filter((_, index) => exists[index]);
  const statuses = await new TaskStore(client, layout).readStatusOutlines(live, request);
  const states = new Map<TaskId, PastTask['state']>(
    live.map((taskId, index) => [taskId, findValue(statuses[index])?.outcome ?? 'unfinished']),
  );
  const missing = taskIds.filter((taskId) => !states.has(taskId));
  const used = await usedIds.find(missing, options);
  for (const taskId of used?.live ?? []) states.set(taskId, 'unfinished');
  for (const [taskId, { status }] of used?.archived ?? []) states.set(taskId, status.outcome);
  return candidates.flatMap(({ history, taskId }) => {
    const state = states.get(taskId);
    if (state === undefined) return [];
    history.tasks.push({ taskId, isBackfill, state });
    return [history];
  });
}

/** Applies the current rule, without the schedule's own start and end. */
function listTicks(schedule: Schedule, { from, until }: Range, library: Library): readonly PlannedTick[] {
  const { from: _, until: __, ...unbounded } = schedule;
  const next = library.compileRule(unbounded);
  const now = Date.now();
  const ticks: PlannedTick[] = [];
  for (let at = next(from - 1); at !== undefined && at < until; at = next(at)) {
    if (at > now)
      throw invalidArgument(`Cannot backfill ${new Date(at).toISOString()}, which is in the future.`, {
        advice: 'Choose an earlier end.',
      });
    if (ticks.length >= TICKS_MAX)
      throw invalidArgument(`The range has more than ${TICKS_MAX} runs.`, { advice: 'Choose a shorter range.' });
    const previousAt = ticks.at(-1)?.at ?? library.findTickBefore(schedule, at);
    ticks.push({ at, ...(previousAt !== undefined && { previousAt }), missed: 0 });
  }
  return ticks;
}

function checkBackfill(
  { task }: Schedule,
  { from, until, parallel }: Omit<BackfillOptions, keyof Range> & Range,
): void {
  if (task.unique !== undefined) {
    const message = `Cannot backfill a schedule whose tasks share the unique key ${JSON.stringify(task.unique.key)}.`;
    throw invalidArgument(message, { advice: 'Submit a single run with "reeve schedules run".' });
  }
  if (parallel !== undefined && !(Number.isInteger(parallel) && parallel >= 1 && parallel <= PARALLEL_MAX))
    throw invalidArgument(`parallel must be an integer between 1 and ${PARALLEL_MAX}; got ${parallel}.`);
  if (from >= until) throw invalidArgument('The end of the range must be after its start.');
}
