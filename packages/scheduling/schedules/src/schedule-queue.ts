import { messageOf, TimerHeap } from '@reeve/base';
import type { TaskId } from '@reeve/tasks';
import { compileRule, type NextTick, ruleText, spreadDelay } from './rule.ts';
import type { Schedule, TickRecord } from './schedule.ts';
import { AHEAD_MAX_MS, withNext } from './tick-plan.ts';

/** A schedule with the metadata of its znodes. */
export interface StoredSchedule {
  readonly schedule: Schedule;
  readonly czxid: number;
  readonly version: number;
  /** The creation time, by the coordinator's clock. */
  readonly ctime?: number;
  /** The time of the last write, by the coordinator's clock. */
  readonly mtime: number;
  /** The schedule's progress; undefined until a primary has processed it. */
  readonly ticks?: { readonly record: TickRecord; readonly version: number };
}

/** A schedule with its compiled rule. */
export interface QueuedSchedule extends StoredSchedule {
  readonly next: NextTick;
}

/** The primary's schedules, ordered by due time. */
export class ScheduleQueue {
  readonly #entries = new Map<string, QueuedSchedule>();
  readonly #timers = new TimerHeap<QueuedSchedule>((entry) => this.isCurrent(entry));
  /** The schedules whose ticks stay due until a task finishes, by task id. */
  readonly #waiting = new Map<TaskId, Set<string>>();
  #now = 0;

  /** Adds or replaces a schedule. Returns an error message if its rule is unusable. */
  set(stored: StoredSchedule, now: number): string | undefined {
    const { name } = stored.schedule;
    try {
      const next = reuseOrCompile(stored.schedule, this.#entries.get(name));
      const entry = { ...stored, next };
      this.#entries.set(name, entry);
      this.#enqueue(entry, findDueTime(entry, now) ?? (isDueAgain(entry) ? 0 : undefined));
      return undefined;
    } catch (error) {
      this.delete(name);
      return messageOf(error);
    }
  }

  delete(name: string): void {
    this.#entries.delete(name);
  }

  /** Whether the entry is still the latest version of its schedule. */
  isCurrent(entry: QueuedSchedule): boolean {
    return this.#entries.get(entry.schedule.name) === entry;
  }

  /** The due time of the next schedule, if any. */
  get dueAt(): number | undefined {
    return this.#timers.dueAt;
  }

  /** Dequeues at most `countMax` due schedules, oldest first. The caller returns each with `set` or `waitFor`. */
  takeDue(now: number, countMax: number): readonly QueuedSchedule[] {
    if (now < this.#now - AHEAD_MAX_MS) for (const entry of this.#entries.values()) this.#enqueue(entry, 0);
    this.#now = now;
    const taken: QueuedSchedule[] = [];
    while (taken.length < countMax) {
      const entry = this.#timers.takeDue(now);
      if (entry === undefined) break;
      taken.push(entry);
    }
    return taken;
  }

  /** Returns a schedule whose due ticks could not be written, to be taken again at `at`. */
  postpone(entry: QueuedSchedule, at: number): void {
    this.#enqueue(entry, at);
  }

  /** Parks a schedule until `wake` reports that the task has finished. */
  waitFor({ schedule }: QueuedSchedule, taskId: TaskId): void {
    this.#waiting.getOrInsert(taskId, new Set()).add(schedule.name);
  }

  /** Whether a schedule is waiting for this task. */
  isAwaited(taskId: TaskId): boolean {
    return this.#waiting.size > 0 && this.#waiting.has(taskId);
  }

  /** Makes the schedules due that were waiting for a finished task. */
  wake(taskId: TaskId): void {
    const names = this.#waiting.get(taskId) ?? [];
    this.#waiting.delete(taskId);
    for (const name of names) {
      const entry = this.#entries.get(name);
      if (entry !== undefined) this.#enqueue(entry, 0);
    }
  }

  #enqueue(entry: QueuedSchedule, at: number | undefined): void {
    if (at !== undefined) this.#timers.push(entry, at);
  }
}

/** Reuses the compiled rule if it has not changed. */
function reuseOrCompile(schedule: Schedule, known: QueuedSchedule | undefined): NextTick {
  if (known === undefined) return compileRule(schedule);
  const hasBounds = schedule.until !== undefined || known.schedule.until !== undefined;
  const isSame = known.schedule === schedule || (!hasBounds && ruleText(known.schedule) === ruleText(schedule));
  return isSame ? known.next : compileRule(schedule);
}

/** Whether a schedule that had ended has ticks again, because its bounds changed. */
function isDueAgain({ schedule, ticks, next }: QueuedSchedule): boolean {
  if (ticks === undefined || schedule.paused !== undefined) return false;
  return withNext(ticks.record, schedule, next).next !== undefined;
}

/** Returns when a schedule must be processed: 0 for immediately, or undefined if only a change can make it due. */
export function findDueTime(
  { schedule, ticks }: Pick<StoredSchedule, 'schedule' | 'ticks'>,
  now: number,
): number | undefined {
  if (ticks === undefined || ticks.record.rule !== ruleText(schedule)) return 0;
  const { pausedAt, next, cursor } = ticks.record;
  if ((schedule.paused === undefined) !== (pausedAt === undefined)) return 0;
  if (schedule.paused !== undefined) return undefined;
  if (cursor > now + AHEAD_MAX_MS) return 0;
  return next === undefined ? undefined : next + spreadDelay(schedule);
}
