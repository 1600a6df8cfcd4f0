import { TimerHeap } from '@reeve/base';
import { costOfKey, isSerialKey, type RateBucket, type RateTarget, toBucketId } from '@reeve/tasks';
import { goesFirst, type PendingTask } from '../backlog/pending-task.ts';
import { PendingStep } from '../steps/pending-step.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import { type Allowance, type Gate, NONE, RECHECK_MS } from './gate.ts';

/**
 * How often a task is blocked before it reserves room. Twice only shows that it has several limits; a third time shows
 * that it has lost room that it had.
 */
const SETBACKS_MIN = 3;
/**
 * How long a task's first reservation lasts. It must lapse, because the task that holds a missing limit may wait for any
 * task that needs a reserved one. It doubles with each lapse, so that it outlasts tasks of any length.
 */
const SPAN_MS = 60_000;
/** Stands for the limit of a task that lacks a worker. */
const WORKER = 'worker';
/** Bounds the work per decision. Later tasks get their reservations once these have started. */
const PER_LIMIT_MAX = 16;

/** What keeps a task from starting. */
export interface Setback {
  /** Identifies the limit. */
  readonly by: string;
  /** When that limit lets the task pass, if that is known. */
  readonly waitMs?: number | undefined;
}

/** A task at the moment when it reserved its limits, or was given a worker. */
export interface Turn {
  readonly task: PendingTask;
  /** The number of reservations that were made before. */
  readonly sequence: number;
}

interface Reservation extends Turn {
  readonly limits: readonly string[];
  /** The earliest time at which the task can start. */
  dueAt: number;
  spanMs: number;
  /** Whether it waits for a running task to leave a concurrency limit. */
  awaitsSlot: boolean;
}

export interface ReservationsOptions {
  /** Whether a worker will eventually take the task. */
  readonly canStart: (task: PendingTask) => boolean;
  /** Whether the task waits for a limit that an ancestor of `other` holds. It gains nothing by holding `other` back. */
  readonly dependsOn: (task: PendingTask, other: PendingTask) => boolean;
  readonly blocked: BlockedTasks;
}

/**
 * Keeps a task with several limits from starving. Such a task needs them all at once, while later tasks use up each as soon
 * as it has room. So a task that has had several setbacks reserves room for itself in its queue, its handler and its keys.
 * Only later tasks respect a reservation, which rules out cycles.
 */
export class Reservations {
  readonly #options: ReservationsOptions;
  readonly #byTask = new Map<PendingTask, Reservation>();
  /** In start order. */
  readonly #byLimit = new Map<string, readonly Reservation[]>();
  readonly #timers = new TimerHeap<Reservation>(
    (one, at) => this.#byTask.get(one.task) === one && lapsesAt(one) === at,
  );
  readonly #lapses = new WeakMap<PendingTask, number>();
  #sequence = 0;
  #now = 0;

  constructor(options: ReservationsOptions) {
    this.#options = options;
  }

  /** When the next reservation lapses. */
  get dueAt(): number | undefined {
    return this.#timers.dueAt;
  }

  /** Returns the turn of a task that is given a worker now, unless no task has a reservation. */
  toTurn(task: PendingTask): Turn | undefined {
    return this.#byTask.size === 0 ? undefined : { task, sequence: this.#sequence };
  }

  /** Starts a plan at `now`. */
  wake(now: number): void {
    this.#now = now;
    for (let one = this.#timers.takeDue(now); one !== undefined; one = this.#timers.takeDue(now)) {
      this.#lapses.set(one.task, (this.#lapses.get(one.task) ?? 0) + 1);
      this.remove(one.task);
    }
  }

  /** Records why the first task of a ready queue cannot start. Staying behind the same limit is no new setback. */
  noteSetback(task: PendingTask, { by, waitMs }: Setback): void {
    if (task.blockedBy !== by) task.addSetback(by);
    else if (task.stage !== 'parked') return;
    if (task.setbacks < SETBACKS_MIN) return;
    const reservation = this.#byTask.get(task) ?? this.#add(task);
    if (reservation === undefined) return;
    reservation.dueAt = this.#now + (waitMs ?? 0);
    reservation.awaitsSlot = waitMs === undefined && by !== WORKER;
    reservation.spanMs = SPAN_MS * 2 ** (this.#lapses.get(task) ?? 0);
    this.#timers.push(reservation, lapsesAt(reservation));
  }

  /**
   * Records that the first task of a ready queue has no worker. Reserved room would stay unused for as long as the running
   * tasks take, so the task keeps it only if a later task has taken a worker from it.
   */
  noteNoWorker(task: PendingTask, wasOvertaken: (reservation: Turn) => boolean): void {
    const reservation = this.#byTask.get(task);
    if (reservation !== undefined && wasOvertaken(reservation)) return this.noteSetback(task, { by: WORKER });
    if (task.blockedBy !== WORKER) task.addSetback(WORKER);
    this.remove(task);
  }

  /** Ends a task's reservation, if it has one. */
  remove(task: PendingTask): void {
    const reservation = this.#byTask.size === 0 ? undefined : this.#byTask.get(task);
    if (reservation === undefined) return;
    this.#byTask.delete(task);
    for (const limit of reservation.limits) {
      const others = this.#byLimit.get(limit)?.filter((other) => other !== reservation) ?? NONE;
      if (others.length > 0) this.#byLimit.set(limit, others);
      else this.#byLimit.delete(limit);
    }
    for (const { name } of listLimits(task)) this.#options.blocked.open(name);
  }

  /** Returns how much of the concurrency limit of a queue or key the task has to leave to earlier tasks. */
  countSlots(task: PendingTask, { kind, name }: RateTarget, gate: Gate): number {
    if (this.#byTask.size === 0) return 0;
    const needsSlot = ({ task: other, dueAt, spanMs }: Reservation) =>
      dueAt - spanMs <= this.#now &&
      (kind === 'queue' ? other.requirements?.isWorkflow !== true : !other.keptKeys.includes(name)) &&
      !isInLine(other, gate, name);
    return this.#listAhead(task, { kind, name }).some(needsSlot) ? 1 : 0;
  }

  /** Returns how many tokens of a bucket the task has to leave to earlier tasks: those that would not refill in time. */
  countTokens(task: PendingTask, bucket: RateBucket, gate: Gate): number {
    if (this.#byTask.size === 0) return 0;
    const { kind, name, rate } = bucket;
    const needs = this.#listAhead(task, bucket).map(({ task: other, dueAt, spanMs, awaitsSlot }) => {
      const cost = kind === 'key' ? Math.min(costOfKey(other.cost, name), rate.burst) : 1;
      // A slot that becomes free stays reserved for a span, in which the tokens can refill.
      const refillMs = awaitsSlot ? spanMs : Math.max(0, dueAt - this.#now);
      return isInLine(other, gate, name) ? 0 : cost - (refillMs * rate.limit) / rate.periodMs;
    });
    return Math.max(0, ...needs);
  }

  /** Describes the wait of a task that has to leave room to earlier tasks. */
  toWait(task: PendingTask, target: RateTarget): Pick<Allowance, 'waitMs' | 'reservedFor'> {
    return { waitMs: RECHECK_MS, reservedFor: this.#listAhead(task, target).map((one) => one.task) };
  }

  #listAhead(task: PendingTask, target: RateTarget): readonly Reservation[] {
    const own = this.#byTask.get(task) ?? { task, sequence: Number.POSITIVE_INFINITY };
    // Holding back the first task of a ready queue would also hold back those behind it, so it inherits their rank.
    const isBehind = (other: PendingTask) =>
      target.kind !== 'key' &&
      other.requirements === task.requirements &&
      (other.stage === 'ready' || other.line?.isBehindReleased(other) === true);
    const all = this.#byLimit.get(toBucketId(target)) ?? NONE;
    const rank = all.find((one) => isBehind(one.task) && isAhead(one, own)) ?? own;
    const { canStart, dependsOn } = this.#options;
    return all.filter((one) => isAhead(one, rank) && canStart(one.task) && !dependsOn(one.task, task));
  }

  /** Reserves all of a task's limits or none. */
  #add(task: PendingTask): Reservation | undefined {
    const reservation = {
      task,
      limits: listLimits(task).map(toBucketId),
      sequence: this.#sequence++,
      dueAt: 0,
      spanMs: 0,
      awaitsSlot: false,
    };
    const findLast = (limit: string) => this.#byLimit.get(limit)?.[PER_LIMIT_MAX - 1];
    if (reservation.limits.map(findLast).some((last) => last !== undefined && isAhead(last, reservation)))
      return undefined;
    this.#byTask.set(task, reservation);
    for (const limit of reservation.limits) {
      const last = findLast(limit);
      if (last !== undefined) this.remove(last.task);
      const all = [...(this.#byLimit.get(limit) ?? NONE), reservation];
      this.#byLimit.set(
        limit,
        all.toSorted((a, b) => (isAhead(a, b) ? -1 : 1)),
      );
    }
    return reservation;
  }
}

/** Whether a task waits for this very limit, and gets its turn there. */
function isInLine({ stage, line }: PendingTask, gate: Gate, key: string): boolean {
  return stage === 'parked' && line?.gate === gate && line.key === key;
}

function listLimits(task: PendingTask): readonly RateTarget[] {
  const { requirements, keys } = task;
  // A serial key has its own order.
  const ofKeys = keys.filter((key) => !isSerialKey(key)).map((name) => ({ kind: 'key' as const, name }));
  if (task instanceof PendingStep) return ofKeys;
  return [
    { kind: 'queue', name: requirements?.queue ?? '' },
    { kind: 'handler', name: requirements?.handler ?? '' },
    ...ofKeys,
  ];
}

function isAhead(a: Turn, b: Turn): boolean {
  return goesFirst(a.task, b.task) || (!goesFirst(b.task, a.task) && a.sequence < b.sequence);
}

function lapsesAt({ dueAt, spanMs }: Reservation): number {
  return dueAt + spanMs;
}
