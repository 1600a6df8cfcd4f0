import { messageOf } from '@reeve/base';
import type { SchedulerState } from '@reeve/scheduler';
import type { TickCounts } from '@reeve/schedules';
import {
  afterFinishing,
  afterSubmitting,
  buildTickSpec,
  currentProgress,
  DormantSchedules,
  encodeTicks,
  type FoundSchedule,
  findOwnProgress,
  type Pause,
  pauseAfter,
  planTicks,
  type QueuedSchedule,
  type Schedule,
  SchedulePaths,
  ScheduleQueue,
  type StoredSchedule,
  type TickRecord,
  tasksToReplace,
  tickTaskId,
  toScheduleTick,
  withNext,
} from '@reeve/schedules';
import { countFitting, readAll, toZnode } from '@reeve/task-store';
import { ScheduleStore, toStoredSchedule } from '@reeve/task-store/schedules';
import { buildClaimedSpec, buildClaimParts, newTaskParts, type TaskId } from '@reeve/tasks';
import type { PrimaryCount, TickResult } from '../../election/master-count.ts';
import { BaseController, type Controller, type TermParts, toZnodeName, type Work } from '../controller.ts';
import { FailureCounter } from './failure-counter.ts';
import { findKeyHolder, listUncounted, readScheduleContext, type ScheduleContext } from './schedule-context.ts';
import { findAlreadyCreated, type ScheduleWrite, type TickTask, toParts } from './schedule-write.ts';

const RESULT_BY_FIELD = {
  submitted: 'submitted',
  missed: 'missed',
  overlap: 'overlap',
  tooLate: 'too_late',
  paused: 'paused',
} as const satisfies Readonly<Record<keyof TickCounts, TickResult>>;

/** Maximum number of schedules per batch. The primary's other work runs between batches. */
const BATCH_SIZE = 100;
/** Batches in flight: the next is planned while the previous is being written. */
const BATCHES_IN_FLIGHT = 2;
/**
 * Dormant schedules are activated this long before they are due. Validating one takes longer than submitting its task,
 * and many are due at midnight.
 */
const WAKE_EARLY_MS = 60_000;
const TASKS_MAX = 100;
/** The wait before a tick that a full coordinator refused is tried again. */
const FULL_RETRY_MS = 2_000;
const NEVER = Number.POSITIVE_INFINITY;

export interface ScheduleControllerOptions extends TermParts<'client' | 'layout' | 'store' | 'clock' | 'logger'> {
  /** Told about the tasks submitted here, which saves reading their specs back. */
  readonly state: Pick<SchedulerState, 'specs'>;
  /** Whether a task exists and has not finished. */
  readonly isUnfinished: (taskId: TaskId) => boolean;
  readonly onCount: (count: PrimaryCount) => void;
}

/**
 * Submits the tasks of schedules during a primary's term. A tick is one transaction that advances the cursor and
 * creates the task if the definition is unchanged. So no crash or second primary can lose or repeat a tick.
 */
export class ScheduleController extends BaseController<ScheduleControllerOptions> implements Controller {
  readonly followsTasks = true;
  readonly #paths = new SchedulePaths(this.options.layout.root);
  readonly #queue = new ScheduleQueue();
  readonly #dormant = new DormantSchedules();
  readonly #failures = new FailureCounter({ ...this.options, paths: this.#paths });
  /** Tasks to cancel because a newer run of their schedule replaces them. */
  readonly #toCancel: TaskId[] = [];
  /** Schedules whose definition must be read again. */
  readonly #changed = new Set<string>();
  /** Whether the last tick was refused, so that each series of refusals is logged once. */
  #isRefused = false;
  /** The first read of all schedules. */
  #loaded: Promise<void> | undefined;
  #isReading = false;
  #inFlight = 0;

  get dueAt(): number | undefined {
    if (this.#inFlight >= BATCHES_IN_FLIGHT) return undefined;
    const wakesAt = (this.#dormant.dueAt ?? NEVER) - WAKE_EARLY_MS;
    const dueAt = Math.min(wakesAt, this.#queue.dueAt ?? NEVER);
    return dueAt === NEVER ? undefined : dueAt;
  }

  get hasUrgentWork(): boolean {
    const { dueAt } = this;
    return dueAt !== undefined && dueAt <= this.options.clock.now();
  }

  changed(path: string): void {
    const name = this.#paths.nameAt(path);
    if (name !== undefined) this.#changed.add(name);
    else this.#wake(toZnodeName(path) as TaskId);
  }

  /** Resumes the schedules that wait for this task to finish. */
  #wake(taskId: TaskId): void {
    if (this.#queue.isAwaited(taskId) && !this.options.isUnfinished(taskId)) this.#queue.wake(taskId);
  }

  work(): Work | undefined {
    if (!this.#isReading && (this.#loaded === undefined || this.#changed.size > 0)) {
      this.#isReading = true;
      return async () => {
        await this.#load();
        await this.#readChanged();
        this.#isReading = false;
      };
    }
    const now = this.options.clock.now();
    const { dueAt } = this;
    if (dueAt === undefined || dueAt > now) return undefined;
    this.#inFlight += 1;
    return async () => {
      await this.#runBatch(now);
      this.#inFlight -= 1;
    };
  }

  /** Counts the outcomes of finished tasks now. Call it before their statuses are deleted. */
  async flush(taskIds: readonly TaskId[]): Promise<void> {
    await this.#load();
    for (const name of await this.#failures.count(taskIds)) this.#changed.add(name);
  }

  #load(): Promise<void> {
    this.#loaded ??= this.#listAll().then(() => this.#readChanged());
    return this.#loaded;
  }

  async #listAll(): Promise<void> {
    const { client, layout } = this.options;
    for (const name of await new ScheduleStore(client, layout).names()) this.#changed.add(name);
  }

  /** Reads the changed definitions and their tick records. */
  async #readChanged(): Promise<void> {
    const names = [...this.#changed];
    this.#changed.clear();
    if (names.length === 0) return;
    const paths = names.flatMap((name) => [this.#paths.schedule(name), this.#paths.ticks(name)]);
    const found = await readAll(this.options.client, paths);
    for (const [at, name] of names.entries()) this.#refresh(name, [found[2 * at], found[2 * at + 1]]);
  }

  /** Keeps a schedule dormant unless it is due, or has to count failures. */
  #refresh(name: string, found: FoundSchedule): void {
    this.#dormant.delete(name);
    this.#failures.track(name);
    const mayCount = toZnode(found[0])?.data?.includes('"pauseAfterFailures"');
    if (!mayCount && this.#dormant.addUnlessDue(name, found, this.options.clock.now())) this.#queue.delete(name);
    else this.#activate(name, found);
  }

  #activate(name: string, found: FoundSchedule): void {
    try {
      const stored = toStoredSchedule(found);
      if (stored === undefined) this.#queue.delete(name);
      else this.#enqueue(stored);
    } catch (error) {
      this.#queue.delete(name);
      this.#reportUnusable(name, messageOf(error));
    }
  }

  #enqueue(stored: StoredSchedule): void {
    this.#failures.track(stored.schedule.name, listUncounted(stored));
    const problem = this.#queue.set(stored, this.options.clock.now());
    if (problem !== undefined) this.#reportUnusable(stored.schedule.name, problem);
  }

  async #runBatch(now: number): Promise<void> {
    for (const { name, found } of this.#dormant.takeDue(now + WAKE_EARLY_MS, BATCH_SIZE)) this.#activate(name, found);
    const due = this.#queue.takeDue(now, BATCH_SIZE);
    const context = await readScheduleContext(this.options, due, now);
    const writes = due.flatMap((entry) => this.#planWrite(entry, context));
    if (writes.length > 0) await this.#write(writes);
    await this.#cancel(this.#toCancel.splice(0));
  }

  #planWrite(entry: QueuedSchedule, context: ScheduleContext): readonly ScheduleWrite[] {
    const { schedule, czxid, next } = entry;
    const { now, keys } = context;
    const { unique } = schedule.task;
    const found = unique === undefined ? undefined : keys.get(unique.hash);
    const ended = (entry.ticks?.record.unfinished ?? []).flatMap((taskId) => context.ended.get(taskId) ?? []);
    const record = afterFinishing(this.#currentRecord(entry), ended);
    const paused = pauseAfter(schedule, record, { now, last: ended.at(-1) });
    if (paused !== undefined) return [this.#pause(entry, record, paused)];
    const tasksMax = schedule.overlap === 'allow' && unique === undefined ? this.#tasksPerWrite(schedule, now) : 1;
    const plan = planTicks({ schedule, record, next, now, tasksMax, taken: findKeyHolder(unique, found, now) });
    if (plan.clock === 'went_back') {
      const facts = { schedule: schedule.name, cursor: new Date(record.cursor).toISOString() };
      this.options.logger.warn(
        { event: 'clock_went_back', ...facts },
        'the clock moved backwards; the schedule continues from the current time',
      );
    }
    if (plan.waitsFor !== undefined) {
      this.#queue.waitFor(entry, plan.waitsFor);
      // The task may have finished since its key was read.
      this.#wake(plan.waitsFor);
      if (schedule.overlap === 'replace') this.#toCancel.push(plan.waitsFor);
    }
    const made = plan.made.map((tick): TickTask => {
      const { layout } = this.options;
      const taskId = tickTaskId({ name: schedule.name, czxid, at: tick.at });
      const spec = buildClaimedSpec({ spec: buildTickSpec(schedule, toScheduleTick(schedule, tick, now), now), found });
      const key = unique === undefined ? [] : buildClaimParts(layout, { taskId, spec, found });
      const parts = [...key, ...newTaskParts(layout, { taskId, spec })];
      return { ...tick, taskId, spec, parts };
    });
    const after = withNext(afterSubmitting(plan.record, made), schedule, next);
    if (made.length === 0 && isSame(after, entry.ticks?.record)) return [];
    return [{ entry, record: after, made }];
  }

  /** How many missed runs of a schedule fit into one transaction. */
  #tasksPerWrite(schedule: Schedule, now: number): number {
    if (schedule.missed === 'latest') return 1;
    const { client, layout } = this.options;
    const taskId = tickTaskId({ name: schedule.name, czxid: 0, at: now });
    const spec = buildTickSpec(schedule, toScheduleTick(schedule, { at: now, missed: 0 }, now), now);
    return Math.min(TASKS_MAX, countFitting(client, newTaskParts(layout, { taskId, spec })));
  }

  #pause(entry: QueuedSchedule, { failures: _, ...record }: TickRecord, paused: Pause): ScheduleWrite {
    const { schedule } = entry;
    const facts = { schedule: schedule.name, reason: paused.reason };
    this.options.logger.warn({ event: 'schedule_paused', ...facts }, 'schedule paused because its tasks keep failing');
    return { entry, record, made: [], paused: { ...schedule, paused } };
  }

  /** Returns the current tick record, without tasks that have finished since. */
  #currentRecord({ schedule, czxid, mtime, ticks }: QueuedSchedule): TickRecord {
    const record = currentProgress(schedule, { czxid, at: mtime, before: ticks?.record });
    return { ...record, unfinished: record.unfinished.filter(this.options.isUnfinished) };
  }

  async #write(writes: readonly ScheduleWrite[]): Promise<void> {
    const { store, state } = this.options;
    const tasks = writes.flatMap(({ made }) => made);
    state.specs.beginSubmit(tasks);
    const refusals = await store.write({
      items: writes,
      toParts: (write) => toParts(this.#paths, write),
      skipsWhenFull: true,
    });
    state.specs.endSubmit(tasks);
    const again: ScheduleWrite[] = [];
    for (const [at, write] of writes.entries()) {
      const refusal = refusals[at];
      const before = refusal === undefined ? undefined : findAlreadyCreated(write, refusal);
      if (refusal === undefined) {
        this.#toCancel.push(...tasksToReplace(write.entry.schedule, write.record));
        this.#written(write);
      } else if (refusal.code === 'quota_exceeded') this.#postpone(write);
      else if (before !== undefined) again.push({ ...write, made: write.made.filter((task) => task !== before) });
      // The schedule was changed or deleted, or another task took the deduplication key. Read it again.
      else this.#changed.add(write.entry.schedule.name);
    }
    if (again.length > 0) await this.#write(again);
  }

  /** The cursor has not advanced, so the ticks stay due, as they do while there is no primary. */
  #postpone({ entry }: ScheduleWrite): void {
    const { clock, logger } = this.options;
    this.#queue.postpone(entry, clock.now() + FULL_RETRY_MS);
    if (this.#isRefused) return;
    this.#isRefused = true;
    logger.warn({ event: 'schedules_delayed' }, 'the coordinator is full; scheduled runs wait until it has room');
  }

  async #cancel(taskIds: readonly TaskId[]): Promise<void> {
    if (taskIds.length > 0) await this.options.store.requestCancels(taskIds);
  }

  #written({ entry, record, made, paused }: ScheduleWrite): void {
    for (const count of countTicks(record, entry.ticks?.record)) this.options.onCount(count);
    // The definition has a new version, or was read again, possibly before this write.
    if (paused !== undefined || !this.#queue.isCurrent(entry)) {
      this.#changed.add(entry.schedule.name);
      return;
    }
    const { next: _, ...stored } = entry;
    this.#enqueue({ ...stored, ticks: { record, version: (entry.ticks?.version ?? -1) + 1 } });
    if (made.length === 0) return;
    this.#isRefused = false;
    const facts = { schedule: entry.schedule.name, tasks: made.length, at: new Date(record.cursor).toISOString() };
    this.options.logger.debug(facts, 'submitted tasks of a schedule');
  }

  #reportUnusable(schedule: string, reason: string): void {
    this.options.logger.warn(
      { event: 'schedule_unusable', schedule, reason },
      'invalid schedule; it submits no tasks until it is updated',
    );
  }
}

function isSame(record: TickRecord, before: TickRecord | undefined): boolean {
  return before !== undefined && encodeTicks(record).equals(encodeTicks(before));
}

/** Counts a schedule's tick results between two of its records. */
function countTicks(record: TickRecord, before: TickRecord | undefined): readonly PrimaryCount[] {
  // A recreated schedule counts from 0.
  const known = findOwnProgress(before, record.czxid)?.counts;
  return (Object.keys(RESULT_BY_FIELD) as (keyof TickCounts)[]).flatMap((field) => {
    const count = record.counts[field] - (known?.[field] ?? 0);
    return count > 0 ? [{ kind: 'ticks' as const, result: RESULT_BY_FIELD[field], count }] : [];
  });
}
