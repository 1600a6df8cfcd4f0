import type { Clock, Logger } from '@reeve/base';
import { setInterval, setTimeout } from '@reeve/base/timers';
import type {
  PendingTask,
  PlanLimits,
  QueueBacklog,
  QueueSurvey,
  Retention,
  SchedulerState,
  TaskRecords,
  WorkerView,
} from '@reeve/scheduler';
import type { PrimaryStore, SpecCache } from '@reeve/task-store';
import type { RecordResult, WorkerRecord } from '@reeve/tasks';
import type { Controller, WhatHappened } from '../controllers/controller.ts';
import { type FleetSurvey, surveyFleets } from '../controllers/fleets/fleet-survey.ts';
import { Janitor } from '../controllers/janitor.ts';
import type { KeySweeper } from '../controllers/key-sweeper.ts';
import type { PrimaryCount } from '../election/master-count.ts';
import type { MasterSettings } from '../master-options.ts';
import type { Assigner } from './assigner.ts';
import type { Limits } from './limits-follower.ts';
import { RepairRunner, type SetAside } from './repair-runner.ts';

/** Writes of assignments under way: one is read by the workers while the next is written. */
const ASSIGNS_IN_FLIGHT = 4;
const DECISIONS_PER_ASSIGN = 500;
const READS_IN_FLIGHT = 4;
const TASKS_PER_READ = 500;
/** How often everything is looked at again, whatever events there were. */
const SWEEP_MS = 1_000;

const NEVER = Number.POSITIVE_INFINITY;

/** What a primary knows of tasks and workers. */
export interface TermReport {
  readonly epoch: number;
  readonly workers: number;
  readonly slots: number;
  /** Tasks that workers have. */
  readonly assigned: number;
  readonly queues: readonly QueueBacklog[];
  /** Tasks that wait in a queue that is not known yet. */
  readonly unread: number;
  /** Finished tasks that are still kept. */
  readonly finished: number;
}

/** What only those want to know who collect figures. */
export interface TermSurvey {
  readonly queues: readonly QueueSurvey[];
  readonly fleets: readonly FleetSurvey[];
  /** The time of the coordinators, milliseconds since the epoch. */
  readonly now: number;
}

/** What a term of a primary works with. */
export interface TermParts {
  readonly state: SchedulerState;
  readonly store: PrimaryStore;
  readonly assigner: Assigner;
  readonly specs: SpecCache;
  readonly keepers: readonly Controller[];
  readonly keys: KeySweeper;
  readonly settings: Retention & Pick<MasterSettings, 'clock' | 'logger' | 'lookahead' | 'prefetchMs' | 'prefetchMax'>;
  readonly onCount: (count: PrimaryCount) => void;
  /** Called once when the term ends by itself, with the failure that ended it. */
  readonly onFailure: (reason: unknown) => void;
}

/**
 * One term of a primary: gives tasks to workers and puts right what has to be, until it is stopped or a write fails.
 * Any failure ends the term: nothing is repaired in flight, a new term begins with what is there.
 */
export class Scheduler {
  readonly #state: SchedulerState;
  readonly #store: PrimaryStore;
  readonly #assigner: Assigner;
  readonly #specs: SpecCache;
  readonly #keepers: readonly Controller[];
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #lookahead: number;
  readonly #limits: PlanLimits;
  readonly #chores: RepairRunner;
  readonly #janitor: Janitor;
  readonly #sweeping: NodeJS.Timeout;
  #assigns = 0;
  #reads = 0;
  #turn: NodeJS.Immediate | undefined;
  #alarm: NodeJS.Timeout | undefined;
  #phase: 'running' | 'stopped' = 'running';
  readonly #onFailure: (reason: unknown) => void;
  readonly #onCount: (count: PrimaryCount) => void;

  constructor({ state, store, assigner, specs, keepers, keys, settings, onFailure, onCount }: TermParts) {
    const { clock, logger, lookahead, prefetchMs, prefetchMax } = settings;
    this.#state = state;
    this.#store = store;
    this.#assigner = assigner;
    this.#specs = specs;
    this.#keepers = keepers;
    this.#clock = clock;
    this.#logger = logger;
    this.#lookahead = lookahead;
    this.#limits = {
      decisionsMax: DECISIONS_PER_ASSIGN,
      prefetch: { horizonMs: prefetchMs, tasksMax: prefetchMax },
    };
    this.#onFailure = onFailure;
    this.#onCount = onCount;
    this.#chores = new RepairRunner({ state, store, assigner, clock, logger, onCount });
    this.#janitor = new Janitor({ state, store, clock, logger, retention: settings, keys });
    this.#sweeping = setInterval(() => this.#sweep(), SWEEP_MS);
    this.wake();
  }

  /** The fence of this term. */
  get epoch(): number {
    return this.#store.epoch;
  }

  /** What is known at this moment. */
  report(): TermReport {
    const loads = [...this.#state.workerLoads];
    const { unread, finished } = this.#state.counts;
    return {
      epoch: this.epoch,
      workers: loads.length,
      slots: loads.reduce((sum, { record }) => sum + record.slots, 0),
      assigned: loads.reduce((sum, { worker }) => sum + worker.tasks.size, 0),
      queues: this.#state.queues,
      unread,
      finished,
    };
  }

  /** The same in detail: it looks at every ready task. */
  survey(): TermSurvey {
    const fleets = surveyFleets(this.#state.workerLoads);
    return { queues: this.#state.survey(), fleets, now: this.#clock.now() };
  }

  /** A znode of the platform has changed. */
  changed(path: string, what: WhatHappened): void {
    for (const keeper of this.#keepers) keeper.changed(path, what);
    this.wake();
  }

  /** Something has changed: there will be a turn, one for all that changes until then. */
  wake(): void {
    if (this.#phase === 'stopped' || this.#turn !== undefined) return;
    this.#turn = setImmediate(() => {
      this.#turn = undefined;
      this.#takeTurn();
    });
  }

  /** Limits how many tasks of a queue, or with the same key, are assigned at the same time, from the next turn on. */
  limit(limits: Limits): void {
    limitState(this.#state, limits);
    this.wake();
  }

  /** Begins nothing any more. What is under way may still take effect, unless another term begins first. */
  stop(): void {
    if (this.#phase === 'stopped') return;
    this.#phase = 'stopped';
    this.#countSubmitted();
    clearInterval(this.#sweeping);
    clearTimeout(this.#alarm);
    clearImmediate(this.#turn);
  }

  #takeTurn(): void {
    this.#count();
    this.#assign();
    // What is learnt without a question can be assigned at once.
    if (this.#read() === 'learned') this.#assign();
    this.#meet();
    this.#doChores();
    this.#keep();
    this.#setAlarm();
  }

  /** Finds out the queues of tasks that an earlier term has assigned, where some queue is limited. */
  #count(): void {
    const tasks = this.#state.takeUncounted(TASKS_PER_READ);
    if (tasks.length === 0) return;
    this.#run(async () => {
      const found = await this.#store.readTasks(tasks);
      for (const [i, task] of tasks.entries()) this.#state.learnQueue(task, found[i] as TaskRecords);
    });
  }

  #assign(): void {
    while (this.#assigns < ASSIGNS_IN_FLIGHT) {
      const { decisions } = this.#state.plan(this.#limits, this.#clock.now());
      if (decisions.length === 0) return;
      this.#assigns += 1;
      this.#run(async () => {
        await this.#assigner.assign(decisions);
        this.#assigns -= 1;
      });
    }
  }

  #read(): 'learned' | 'asked' {
    let progress: 'learned' | 'asked' = 'asked';
    while (this.#reads < READS_IN_FLIGHT) {
      const tasks = this.#state.takeUnread(TASKS_PER_READ, this.#lookahead);
      if (tasks.length === 0) break;
      const known = this.#specs.readingsOf(tasks);
      if (known === undefined) this.#ask(tasks);
      else {
        this.#learn(tasks, known);
        progress = 'learned';
      }
    }
    return progress;
  }

  #ask(tasks: readonly PendingTask[]): void {
    this.#reads += 1;
    this.#run(async () => {
      this.#learn(tasks, await this.#store.readTasks(tasks));
      this.#reads -= 1;
    });
  }

  #learn(tasks: readonly PendingTask[], found: readonly TaskRecords[]): void {
    const setAside: SetAside[] = [];
    for (const [i, task] of tasks.entries()) {
      const reading = found[i] as TaskRecords;
      if (this.#state.learnTask(task, reading) === 'set aside') {
        setAside.push({ taskId: task.taskId, reading });
      }
    }
    if (setAside.length > 0) this.#run(() => this.#chores.reject(setAside));
  }

  /** Reads the records of workers that came or changed. */
  #meet(): void {
    const newcomers = this.#state.takeNewcomers();
    if (newcomers.length === 0) return;
    this.#run(async () => {
      const found = await this.#store.readWorkers(newcomers.map((worker) => worker.workerId));
      await this.#assigner.prepare(newcomers.filter((_, i) => takesBatches(found[i])));
      for (const [i, worker] of newcomers.entries()) this.#learnWorker(worker, found[i]);
    });
  }

  #learnWorker(worker: WorkerView, found: RecordResult<WorkerRecord> | undefined): void {
    const { workerId } = worker;
    if (found?.kind === 'unreadable') {
      this.#logger.warn(
        { event: 'worker_unreadable', workerId, ...found.error.facts },
        'cannot read the registration of a worker; ignoring it',
      );
    }
    if (found?.kind !== 'found' || this.#state.learnWorker(worker, found.value) === 'known') return;
    const { slots, queues, handlers } = found.value;
    const facts = { workerId, slots, queues, handlers: handlers.length, epoch: this.#store.epoch };
    this.#logger.info({ event: 'worker_joined', ...facts }, 'worker joined');
  }

  #doChores(): void {
    const chores = this.#chores.take();
    if (chores.length > 0) this.#run(() => this.#chores.run(chores));
  }

  #keep(): void {
    for (const keeper of this.#keepers) {
      const work = keeper.work();
      if (work !== undefined) this.#run(work);
    }
  }

  /** Wakes when the next delayed task, or something of a keeper, becomes due. */
  #setAlarm(): void {
    clearTimeout(this.#alarm);
    const dueAt = Math.min(this.#state.dueAt ?? NEVER, ...this.#keepers.map((keeper) => keeper.dueAt ?? NEVER));
    if (dueAt === NEVER) return;
    this.#alarm = setTimeout(() => this.wake(), Math.min(SWEEP_MS, Math.max(1, dueAt - this.#clock.now())));
  }

  #sweep(): void {
    this.#countSubmitted();
    this.#state.sweep();
    for (const taskId of this.#state.takeAssignedTwice()) {
      this.#logger.error(
        { event: 'task_assigned_twice', taskId, epoch: this.#store.epoch },
        'a task is assigned to two workers; the first counts',
      );
    }
    this.wake();
    if (!this.#assigner.isTidying) this.#run(() => this.#assigner.tidy());
    if (!this.#janitor.isBusy) this.#run(() => this.#janitor.run());
  }

  #countSubmitted(): void {
    for (const [queue, count] of this.#state.submitted.take()) this.#onCount({ kind: 'submitted', queue, count });
  }

  /** Does something that waits for the engine. Whatever fails ends the term. */
  #run(work: () => Promise<void>): void {
    if (this.#phase === 'stopped') return;
    work().then(
      () => this.wake(),
      (error: unknown) => this.#fail(error),
    );
  }

  #fail(reason: unknown): void {
    if (this.#phase === 'stopped') return;
    this.stop();
    this.#onFailure(reason);
  }
}

/** Tells a primary what people have limited and paused. */
export function limitState(state: SchedulerState, { queues, keys, pausedHandlers }: Limits): void {
  state.limitQueues(queues);
  state.limitKeys(keys);
  state.pauseHandlers(pausedHandlers);
}

function takesBatches(found: RecordResult<WorkerRecord> | undefined): boolean {
  return found?.kind === 'found' && found.value.takes === 'batches';
}
