import type { Clock, Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { SchedulerState } from '@reeve/scheduler';
import {
  afterFinishing,
  afterSubmitting,
  buildTickSpec,
  currentProgress,
  DormantSchedules,
  decodeSchedule,
  decodeTicks,
  encodeTicks,
  type FoundSchedule,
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
import { countFitting, type PrimaryStore, readAll } from '@reeve/task-store';
import { buildClaimParts, type Layout, newTaskParts, type TaskId } from '@reeve/tasks';
import type { PrimaryCount } from '../../election/master-count.ts';
import { countTicks } from './count-ticks.ts';
import { readAround, type Surroundings, takenBy } from './schedule-context.ts';
import { type MadeTask, madeBefore, partsOf, type ScheduleWrite } from './schedule-write.ts';

/** Schedules that have a turn together; other work of the primary comes in between. */
const TURNS_MAX = 100;
/** Turns whose writes are under way: the next is worked out while the disk is busy with the last. */
const TURNS_IN_FLIGHT = 2;
/**
 * So long before they are due, schedules are taken from those that sleep: what was never checked takes longer to check than
 * to submit, and many are due at midnight.
 */
const WAKE_EARLY_MS = 60_000;
const TASKS_MAX = 100;
const NEVER = Number.POSITIVE_INFINITY;

/** What a keeper works with. */
export interface KeeperParts {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  /** Is told which tasks are submitted here, so that nobody reads them. */
  readonly state: Pick<SchedulerState, 'beginSubmit' | 'endSubmit'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Whether a task has neither ended nor gone. */
  readonly isUnfinished: (taskId: TaskId) => boolean;
  readonly onCount: (count: PrimaryCount) => void;
}

/**
 * Submits the tasks of schedules, for one term of a primary. A tick is one transaction: the new cursor and the task, if
 * the definition is still the same. So no crash and no second primary can lose or repeat one.
 */
export class ScheduleController {
  readonly #parts: KeeperParts;
  readonly #places: SchedulePaths;
  readonly #book = new ScheduleQueue();
  readonly #sleeping = new DormantSchedules();
  /** Tasks that are to be cancelled, as newer ones of their schedules take their place. */
  readonly #givingWay: TaskId[] = [];
  /** Schedules whose definition is to be read. */
  readonly #changed = new Set<string>();
  #reading: 'never yet' | 'no' | 'yes' = 'never yet';
  #inFlight = 0;

  constructor(parts: KeeperParts) {
    this.#parts = parts;
    this.#places = new SchedulePaths(parts.layout.root);
  }

  /** When there is something to do; undefined while nothing is known to be due. */
  get dueAt(): number | undefined {
    if (this.#inFlight >= TURNS_IN_FLIGHT) return undefined;
    const wakesAt = (this.#sleeping.dueAt ?? NEVER) - WAKE_EARLY_MS;
    const dueAt = Math.min(wakesAt, this.#book.dueAt ?? NEVER);
    return dueAt === NEVER ? undefined : dueAt;
  }

  /** Something below the root has changed. */
  changed(path: string): void {
    const name = this.#places.nameAt(path);
    if (name !== undefined) this.#changed.add(name);
    else this.#wake(path.slice(path.lastIndexOf('/') + 1) as TaskId);
  }

  /** Schedules may wait for the end of a task. */
  #wake(taskId: TaskId): void {
    if (this.#book.isAwaited(taskId) && !this.#parts.isUnfinished(taskId)) this.#book.wake(taskId);
  }

  /** What is to be done now; undefined when there is nothing. Ends with everything written. */
  work(): (() => Promise<void>) | undefined {
    const isNew = this.#reading === 'never yet';
    if (isNew || (this.#reading === 'no' && this.#changed.size > 0)) {
      this.#reading = 'yes';
      return async () => {
        if (isNew) await this.#load();
        await this.#readChanged();
        this.#reading = 'no';
      };
    }
    const now = this.#parts.clock.now();
    const { dueAt } = this;
    if (dueAt === undefined || dueAt > now) return undefined;
    this.#inFlight += 1;
    return async () => {
      await this.#takeTurns(now);
      this.#inFlight -= 1;
    };
  }

  async #load(): Promise<void> {
    const folders = this.#places.buckets('schedules').map((path) => ({ op: 'getChildren', path }) as const);
    for (const listed of await this.#parts.client.multiRead(folders)) {
      if ('children' in listed) for (const name of listed.children) this.#changed.add(name);
    }
  }

  /** Reads the definitions that have changed, and how far each has come. */
  async #readChanged(): Promise<void> {
    const names = [...this.#changed];
    this.#changed.clear();
    if (names.length === 0) return;
    const paths = names.flatMap((name) => [this.#places.schedule(name), this.#places.ticks(name)]);
    const found = await readAll(this.#parts.client, paths);
    for (const [at, name] of names.entries()) this.#look(name, [found[2 * at], found[2 * at + 1]]);
  }

  /** Leaves a schedule alone until it is due. */
  #look(name: string, found: FoundSchedule): void {
    this.#sleeping.delete(name);
    if (this.#sleeping.addUnlessDue(name, found, this.#parts.clock.now())) this.#book.delete(name);
    else this.#learn(name, found);
  }

  #learn(name: string, [definition, progress]: FoundSchedule): void {
    if (definition === undefined || !('data' in definition)) return this.#book.delete(name);
    const { czxid, version, mtime } = definition.stat;
    try {
      const schedule = decodeSchedule(definition.data);
      const ticks =
        progress !== undefined && 'data' in progress
          ? { ticks: { record: decodeTicks(progress.data), version: progress.stat.version } }
          : {};
      this.#keep({ schedule, czxid, version, mtime, ...ticks });
    } catch (error) {
      this.#book.delete(name);
      this.#reportUnusable(name, error instanceof Error ? error.message : String(error));
    }
  }

  #keep(stored: StoredSchedule): void {
    const problem = this.#book.set(stored, this.#parts.clock.now());
    if (problem !== undefined) this.#reportUnusable(stored.schedule.name, problem);
  }

  async #takeTurns(now: number): Promise<void> {
    for (const { name, found } of this.#sleeping.takeDue(now + WAKE_EARLY_MS, TURNS_MAX)) this.#learn(name, found);
    const due = this.#book.takeDue(now, TURNS_MAX);
    const known = await readAround(this.#parts, due, now);
    const writes = due.flatMap((entry) => this.#turnOf(entry, known));
    if (writes.length > 0) await this.#write(writes);
    await this.#cancel(this.#givingWay.splice(0));
  }

  #turnOf(entry: QueuedSchedule, known: Surroundings): readonly ScheduleWrite[] {
    const { schedule, czxid, next } = entry;
    const { now, keys } = known;
    const { unique } = schedule.task;
    const found = unique === undefined ? undefined : keys.get(unique.hash);
    const ended = (entry.ticks?.record.unfinished ?? []).flatMap((taskId) => known.ended.get(taskId) ?? []);
    const record = afterFinishing(this.#recordOf(entry), ended);
    const paused = pauseAfter(schedule, record, { now, last: ended.at(-1) });
    if (paused !== undefined) return [this.#pause(entry, record, paused)];
    const tasksMax = schedule.overlap === 'allow' && unique === undefined ? this.#tasksPerWrite(schedule, now) : 1;
    const turn = planTicks({ schedule, record, next, now, tasksMax, taken: takenBy(unique, found, now) });
    if (turn.clock === 'went_back') {
      const facts = { schedule: schedule.name, cursor: new Date(record.cursor).toISOString() };
      this.#parts.logger.warn(
        { event: 'clock_went_back', ...facts },
        'the clock was ahead; the schedule goes on from now',
      );
    }
    if (turn.waitsFor !== undefined) {
      this.#book.waitFor(entry, turn.waitsFor);
      // It may have ended since its key was read.
      this.#wake(turn.waitsFor);
      if (schedule.overlap === 'replace') this.#givingWay.push(turn.waitsFor);
    }
    const made = turn.made.map((tick): MadeTask => {
      const { layout } = this.#parts;
      const taskId = tickTaskId({ name: schedule.name, czxid, at: tick.at });
      const spec = buildTickSpec(schedule, toScheduleTick(schedule, tick, now), now);
      const key = unique === undefined ? [] : buildClaimParts(layout, { taskId, spec, found });
      const parts = [...key, ...newTaskParts(layout, { taskId, spec })];
      return { ...tick, taskId, spec, parts };
    });
    const after = withNext(afterSubmitting(turn.record, made), schedule, next);
    if (made.length === 0 && isSame(after, entry.ticks?.record)) return [];
    return [{ entry, record: after, made }];
  }

  /** How many missed runs of a schedule fit into one transaction. */
  #tasksPerWrite(schedule: Schedule, now: number): number {
    if (schedule.missed === 'latest') return 1;
    const { client, layout } = this.#parts;
    const taskId = tickTaskId({ name: schedule.name, czxid: 0, at: now });
    const spec = buildTickSpec(schedule, toScheduleTick(schedule, { at: now, missed: 0 }, now), now);
    return Math.min(TASKS_MAX, countFitting(client, newTaskParts(layout, { taskId, spec })));
  }

  #pause(entry: QueuedSchedule, { failures: _, ...record }: TickRecord, paused: Pause): ScheduleWrite {
    const { schedule } = entry;
    const facts = { schedule: schedule.name, reason: paused.reason };
    this.#parts.logger.warn({ event: 'schedule_paused', ...facts }, 'a schedule is paused, as its tasks fail');
    return { entry, record, made: [], paused: { ...schedule, paused } };
  }

  /** How far it has come, without the tasks that have ended since. */
  #recordOf({ schedule, czxid, mtime, ticks }: QueuedSchedule): TickRecord {
    const record = currentProgress(schedule, { czxid, at: mtime, before: ticks?.record });
    return { ...record, unfinished: record.unfinished.filter(this.#parts.isUnfinished) };
  }

  async #write(writes: readonly ScheduleWrite[]): Promise<void> {
    const { store, state } = this.#parts;
    const tasks = writes.flatMap(({ made }) => made);
    state.beginSubmit(tasks);
    const refusals = await store.write({ items: writes, partsOf: (write) => partsOf(this.#places, write) });
    state.endSubmit(tasks);
    const again: ScheduleWrite[] = [];
    for (const [at, write] of writes.entries()) {
      const refusal = refusals[at];
      const before = refusal === undefined ? undefined : madeBefore(write, refusal);
      if (refusal === undefined) {
        this.#givingWay.push(...tasksToReplace(write.entry.schedule, write.record));
        this.#written(write);
      } else if (before !== undefined) again.push({ ...write, made: write.made.filter((task) => task !== before) });
      // Changed meanwhile, or deleted, or another task has taken the unique key: it is read again.
      else this.#changed.add(write.entry.schedule.name);
    }
    if (again.length > 0) await this.#write(again);
  }

  async #cancel(taskIds: readonly TaskId[]): Promise<void> {
    if (taskIds.length > 0) await this.#parts.store.requestCancels(taskIds);
  }

  #written({ entry, record, made, paused }: ScheduleWrite): void {
    for (const count of countTicks(record, entry.ticks?.record)) this.#parts.onCount(count);
    // It has another version now, or was read meanwhile, perhaps before this was written.
    if (paused !== undefined || !this.#book.isCurrent(entry)) {
      this.#changed.add(entry.schedule.name);
      return;
    }
    const { next: _, ...stored } = entry;
    this.#keep({ ...stored, ticks: { record, version: (entry.ticks?.version ?? -1) + 1 } });
    if (made.length === 0) return;
    const facts = { schedule: entry.schedule.name, tasks: made.length, at: new Date(record.cursor).toISOString() };
    this.#parts.logger.debug(facts, 'tasks of a schedule submitted');
  }

  #reportUnusable(schedule: string, reason: string): void {
    this.#parts.logger.warn(
      { event: 'schedule_unusable', schedule, reason },
      'cannot follow a schedule; it submits nothing until it is put again',
    );
  }
}

function isSame(record: TickRecord, before: TickRecord | undefined): boolean {
  return before !== undefined && encodeTicks(record).equals(encodeTicks(before));
}
