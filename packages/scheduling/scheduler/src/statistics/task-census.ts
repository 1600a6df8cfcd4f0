import { TimerHeap } from '@reeve/base';
import {
  addToTallies,
  type CountedAs,
  classifyWaiting,
  findValue,
  type MissingChangeCount,
  type PinCount,
  type QueueTallies,
  type RecordResult,
  type RetryRecord,
  type TaskSpec,
  type TaskStatus,
  taskIdTime,
  UNKNOWN_QUEUE,
} from '@reeve/tasks';
import { toCompactNumber } from '../backlog/compact-number.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { Counter, Phase, TaskView } from '../cluster/task-view.ts';
import { HandedBackTasks } from './handed-back-tasks.ts';
import { PinnedTasks } from './pinned-tasks.ts';

/** A task whose records must be read before it can be counted, as it was when the round began. */
export interface UncountedTask {
  readonly view: TaskView;
  readonly phase: Phase;
  readonly queue: string | undefined;
  readonly needs: Readonly<Record<keyof CensusRecords, boolean>>;
}

/** The records that were read for an `UncountedTask`. */
export interface CensusRecords {
  readonly spec?: RecordResult<TaskSpec> | undefined;
  readonly retry?: RetryRecord | undefined;
  readonly status?: RecordResult<TaskStatus> | undefined;
}

/** A snapshot. Its tallies are complete once each uncounted task has been passed to `learn`. */
export interface CensusRound {
  readonly now: number;
  readonly tallies: QueueTallies;
  readonly uncounted: readonly UncountedTask[];
}

/** The unfinished pinned tasks. */
export interface PinSurvey {
  /** Every task that was pinned before this time is included. */
  readonly asOf: number;
  readonly pins: readonly PinCount[];
}

/**
 * Counts tasks by queue and state. Events move a task between counters, and what they do not reveal, such as an outcome,
 * is read in rounds. A round costs in proportion to the queues and the changed tasks, whatever the backlog.
 */
export class TaskCensus {
  readonly #cluster: ClusterState;
  readonly #counters = new Map<string, Map<Counter['state'], Counter>>();
  /** The tasks for the next round. The first one finds them by a scan, which keeps a takeover fast. */
  readonly #unread = new Set<TaskView>();
  /** The tasks of the current round that have not changed since it began. */
  readonly #reading = new Set<TaskView>();
  readonly #timers = new TimerHeap<TaskView>((view, at) => view.countedForMs === toCountedForMs(view, at));
  readonly #pinned = new PinnedTasks();
  readonly #handedBack = new HandedBackTasks();
  /** When the last complete round began. */
  #countedAt: number | undefined;
  #inherited: Iterable<TaskView>;
  #hasChanged = true;
  #isStopped = false;

  /** @param cluster its tasks are scanned in the first round. By then, none may have a counter of an earlier term. */
  constructor(cluster: ClusterState) {
    this.#cluster = cluster;
    this.#inherited = cluster.tasks();
  }

  /** When the last round becomes outdated. 0 if it is. */
  get outdatedAt(): number | undefined {
    if (this.#hasChanged) return 0;
    const { dueAt } = this.#handedBack;
    return dueAt === undefined ? this.#timers.dueAt : Math.min(dueAt, this.#timers.dueAt ?? dueAt);
  }

  /** The tasks that wait for code with their branch of a `changed()` call. */
  listMissingChanges(): readonly MissingChangeCount[] {
    return this.#handedBack.list();
  }

  /** The number of changed tasks that the next round would read. */
  get uncounted(): number {
    return this.#unread.size;
  }

  /** Returns undefined until the first round of the term is complete. */
  findPins(now: number): PinSurvey | undefined {
    if (this.#countedAt === undefined) return undefined;
    return { asOf: this.#unread.size + this.#reading.size === 0 ? now : this.#countedAt, pins: this.#pinned.list() };
  }

  /** Ignores the reads that are still in flight. */
  stop(): void {
    this.#isStopped = true;
    this.#reading.clear();
  }

  taskChanged(view: TaskView, before: Phase): void {
    const { phase, counter } = view;
    if (phase === before) return;
    this.#handedBack.phaseChanged(view);
    if (phase === 'absent' || phase === 'finished') this.#pinned.forget(view);
    if (phase === 'absent') this.#move(view, undefined);
    else if (phase === 'assigned' && counter !== undefined) this.#count(view, counter.queue, { state: 'running' });
    else this.#invalidate(view, before === 'finished' ? undefined : counter?.queue);
  }

  specWritten(view: TaskView): void {
    this.#invalidate(view, undefined);
  }

  retryWritten(view: TaskView): void {
    if (view.phase === 'waiting') this.#invalidate(view, view.counter?.queue);
  }

  /** Takes a current spec that the scheduler has read, which saves reading it again. */
  offerSpec(view: TaskView, spec: TaskSpec, now: number): void {
    if (view.counter !== undefined || this.#isStopped) return;
    this.#pinned.learn(view, spec);
    if (view.phase === 'waiting' && !view.retried) this.#count(view, spec.queue, classifyWaiting({ spec }, now));
    else this.#invalidate(view, spec.queue);
  }

  /** Likewise takes the current retry record of a waiting task. */
  offerRetry(view: TaskView, retry: RetryRecord, now: number): void {
    if (view.counter === undefined || this.#isStopped) return;
    this.#handedBack.learn(view, view.counter.queue, retry);
    this.#count(view, view.counter.queue, classifyWaiting({ retry }, now));
  }

  /** Counts a task that has just succeeded, without reading its status. */
  offerSuccess(view: TaskView): void {
    if (view.counter !== undefined && view.hasSpec) this.#count(view, view.counter.queue, { state: 'succeeded' });
  }

  /** Begins a round. The previous one must be complete. */
  beginRound(now: number): CensusRound {
    for (const view of this.#inherited) if (view.counter === undefined) this.#invalidate(view, undefined);
    this.#inherited = [];
    for (let view = this.#timers.takeDue(now); view !== undefined; view = this.#timers.takeDue(now))
      this.#count(view, (view.counter as Counter).queue, { state: 'ready' });
    this.#handedBack.expire(now);
    const uncounted = Array.from(this.#unread, toUncounted);
    for (const view of this.#unread) this.#reading.add(view);
    this.#unread.clear();
    this.#hasChanged = false;
    return { now, tallies: this.#copyCounters(), uncounted };
  }

  /** Adds a task to its round. Returns whether the records are still current; if not, a later round has the task. */
  learn({ now, tallies }: CensusRound, task: UncountedTask, records: CensusRecords): boolean {
    const { spec } = records;
    const queue = spec?.kind === 'found' ? spec.value.queue : (task.queue ?? UNKNOWN_QUEUE);
    const counted = classify(task.phase, records, now);
    if (counted !== undefined) addToTallies(tallies, { queue, state: counted.state }, 1);
    // A task with a counter has had its current spec read since the round began, or before.
    if (spec?.kind === 'found' && task.view.counter === undefined) this.#pinned.learn(task.view, spec.value);
    if (!this.#reading.has(task.view)) return false;
    if (task.phase === 'waiting') this.#handedBack.learn(task.view, queue, records.retry);
    const hasChanged = this.#hasChanged;
    if (counted === undefined) this.#move(task.view, this.#findCounter(queue, 'unreadable'));
    else this.#count(task.view, queue, counted);
    this.#hasChanged = hasChanged;
    return true;
  }

  /** Call once each uncounted task of the round has been passed to `learn`. Returns the pinned tasks. */
  endRound({ now }: CensusRound): readonly PinCount[] {
    this.#countedAt = now;
    return this.#pinned.list();
  }

  /** Also drops the counters that have no tasks. */
  #copyCounters(): QueueTallies {
    const tallies: QueueTallies = new Map();
    for (const [queue, counters] of this.#counters) {
      for (const { state, tasks } of counters.values()) {
        if (tasks === 0) counters.delete(state);
        else if (state !== 'unread' && state !== 'unreadable') addToTallies(tallies, { queue, state }, tasks);
      }
      if (counters.size === 0) this.#counters.delete(queue);
    }
    for (const { queue, tasks } of this.#cluster.index.queues.all())
      addToTallies(tallies, { queue, state: 'delayed' }, tasks);
    return tallies;
  }

  #count(view: TaskView, queue: string, { state, until }: CountedAs): void {
    this.#move(view, this.#findCounter(queue, state));
    if (until === undefined) return;
    view.countedForMs = toCountedForMs(view, until);
    this.#timers.push(view, until);
  }

  #invalidate(view: TaskView, queue: string | undefined): void {
    if (view.phase === 'absent') return;
    this.#move(view, queue === undefined ? undefined : this.#findCounter(queue, 'unread'));
    this.#unread.add(view);
  }

  #move(view: TaskView, counter: Counter | undefined): void {
    const state = view.counter?.state ?? 'unread';
    if (state === 'unread' && !this.#unread.delete(view)) this.#reading.delete(view);
    view.countedForMs = undefined;
    if (view.counter !== undefined) view.counter.tasks -= 1;
    if (counter !== undefined) counter.tasks += 1;
    view.counter = counter;
    this.#hasChanged = true;
  }

  #findCounter(queue: string, state: Counter['state']): Counter {
    const known = this.#counters.get(queue)?.get(state);
    if (known !== undefined) return known;
    const counter = { queue, state, tasks: 0 };
    this.#counters.set(queue, (this.#counters.get(queue) ?? new Map()).set(state, counter));
    return counter;
  }
}

function toCountedForMs({ taskId }: TaskView, until: number): number {
  return toCompactNumber(until - taskIdTime(taskId));
}

function toUncounted(view: TaskView): UncountedTask {
  const { phase, retried, counter } = view;
  const isWaiting = phase === 'waiting';
  const spec = counter === undefined || (isWaiting && !retried);
  return { view, phase, queue: counter?.queue, needs: { spec, retry: isWaiting && retried, status: view.finished } };
}

function classify(phase: Phase, { spec, retry, status }: CensusRecords, now: number): CountedAs | undefined {
  if (spec?.kind === 'missing') return undefined;
  if (phase === 'finished') return status?.kind === 'found' ? { state: status.value.outcome } : undefined;
  if (phase === 'assigned') return { state: 'running' };
  return classifyWaiting({ spec: findValue(spec), retry }, now);
}
