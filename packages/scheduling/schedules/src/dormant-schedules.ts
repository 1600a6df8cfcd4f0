import { TimerHeap, tryParseJson } from '@reeve/base';
import type { ReadResult } from '@reeve/client';
import { SCHEDULE_RECORD_VERSION } from './codec.ts';
import type { Schedule, TickRecord } from './schedule.ts';
import { findDueTime } from './schedule-queue.ts';
import { AHEAD_MAX_MS } from './tick-plan.ts';

/** The raw znodes of a schedule's definition and progress. */
export type FoundSchedule = readonly [definition: ReadResult | undefined, progress: ReadResult | undefined];

interface Sleeping {
  readonly name: string;
  readonly found: FoundSchedule;
}

/**
 * Holds the raw records of schedules that are not due. Otherwise a new primary would spend most of its start-up
 * validating schedules that it does not need for hours.
 */
export class DormantSchedules {
  readonly #sleeping = new Map<string, Sleeping>();
  /** The due time is infinite if only a change can make a schedule due. */
  readonly #timers = new TimerHeap<Sleeping>((sleeping) => this.#sleeping.get(sleeping.name) === sleeping);
  #now = 0;

  /** Stores a schedule unless it is due. Returns whether it was stored. */
  addUnlessDue(name: string, found: FoundSchedule, now: number): boolean {
    const at = estimateDueTime(found, now);
    if (at <= now) return false;
    const sleeping = { name, found };
    this.#sleeping.set(name, sleeping);
    this.#timers.push(sleeping, at);
    return true;
  }

  /** Drops a schedule that was changed or deleted. */
  delete(name: string): void {
    this.#sleeping.delete(name);
  }

  /** The due time of the next schedule, if any. */
  get dueAt(): number | undefined {
    const at = this.#timers.dueAt;
    return at === Number.POSITIVE_INFINITY ? undefined : at;
  }

  /** Dequeues at most `countMax` due schedules, oldest first, or all of them if the clock jumped back. */
  takeDue(now: number, countMax: number): readonly Sleeping[] {
    const wentBack = now < this.#now - AHEAD_MAX_MS;
    this.#now = now;
    const taken: Sleeping[] = [];
    while (wentBack || taken.length < countMax) {
      const first = this.#timers.takeDue(wentBack ? Number.POSITIVE_INFINITY : now);
      if (first === undefined) break;
      this.#sleeping.delete(first.name);
      taken.push(first);
    }
    return taken;
  }
}

/** Estimates the due time from unvalidated records. Returns 0 if they must be decoded now. */
function estimateDueTime([definition, progress]: FoundSchedule, now: number): number {
  const schedule = parseUnchecked<Schedule>(definition);
  const record = parseUnchecked<TickRecord>(progress);
  if (schedule === undefined || record === undefined) return 0;
  // Whether the schedule has ended depends on bounds that may have changed.
  if (record.next === undefined && schedule.paused === undefined) return 0;
  const at = findDueTime({ schedule, ticks: { record, version: 0 } }, now) ?? Number.POSITIVE_INFINITY;
  return Number.isNaN(at) ? 0 : at;
}

function parseUnchecked<T>(found: ReadResult | undefined): T | undefined {
  const raw = Object(found !== undefined && 'data' in found ? tryParseJson(found.data) : undefined);
  return raw.v === SCHEDULE_RECORD_VERSION ? raw : undefined;
}
