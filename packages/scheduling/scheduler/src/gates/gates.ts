import type { TaskId, TaskRequirements } from '@reeve/tasks';
import type { PendingTask, Stage } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { TaskView } from '../cluster/task-view.ts';
import { PendingStep } from '../steps/pending-step.ts';
import { BlockedTasks } from './blocked-tasks.ts';
import { BreakerGate } from './breaker-gate.ts';
import { BundleGate } from './bundle-gate.ts';
import { ConcurrencyGate } from './concurrency-gate.ts';
import { type Allowance, type Gate, isBlocking, type KeyBlock, NONE } from './gate.ts';
import { PauseGate } from './pause-gate.ts';
import { RateGate } from './rate-gate.ts';
import { Reservations } from './reservations.ts';
import { SerialGate } from './serial-gate.ts';
import type { Charge } from './token-buckets.ts';

const DUE_STAGES: ReadonlySet<Stage> = new Set(['ready', 'parked']);

export interface GatesOptions {
  /** The start of the term. */
  readonly now: number;
  readonly findView: (taskId: TaskId) => TaskView | undefined;
  readonly findReadyQueue: (task: PendingTask) => ReadyQueue | undefined;
  /** Whether an accepting worker is eligible for the task. */
  readonly isServed: (task: PendingTask) => boolean;
  /** Whether waiting parents may hold its resources. Its reservation could then keep their children from starting. */
  readonly mayWaitForParents: (task: PendingTask) => boolean;
  readonly listAncestors: (taskId: TaskId) => readonly TaskId[];
}

/** The admission path: a task or step starts only if no gate blocks it, and then takes its room from all of them at once. */
export class Gates {
  readonly blocked: BlockedTasks;
  readonly pauses: PauseGate;
  readonly breakers: BreakerGate;
  readonly serial: SerialGate;
  readonly concurrency: ConcurrencyGate;
  readonly rates: RateGate;
  readonly reservations: Reservations;
  /** Whether a task has a worker and is not paused. Neither matters to a step. */
  readonly isRunnable: (task: PendingTask) => boolean;
  /** A task that several gates block waits for the first of them. */
  readonly #all: readonly Gate[];

  constructor({ now, findView, findReadyQueue, isServed, mayWaitForParents, listAncestors }: GatesOptions) {
    const isRunnable = (task: PendingTask): boolean =>
      task instanceof PendingStep || (isServed(task) && this.pauses.ofQueue(task).length === 0);
    this.isRunnable = isRunnable;
    const listHolders = (task: PendingTask) =>
      task instanceof PendingStep ? [task.taskId, ...listAncestors(task.taskId)] : listAncestors(task.taskId);
    const blocked = new BlockedTasks(isRunnable);
    this.blocked = blocked;
    this.pauses = new PauseGate(blocked);
    this.breakers = new BreakerGate(blocked, findView);
    const reservations = new Reservations({
      blocked,
      dependsOn: (task, other) => listHolders(other).some((id) => this.concurrency.holdsBack(id, task)),
      canStart: (task) => DUE_STAGES.has(task.stage) && isRunnable(task) && !mayWaitForParents(task),
    });
    this.reservations = reservations;
    this.concurrency = new ConcurrencyGate({ blocked, reservations, findView });
    this.serial = new SerialGate(blocked, this.concurrency, (taskId) => findView(taskId)?.pending);
    this.rates = new RateGate({ blocked, reservations, now });
    this.#all = [
      this.pauses,
      this.breakers,
      this.serial,
      this.concurrency,
      this.rates,
      new BundleGate(findReadyQueue, now),
    ];
  }

  /** When a blocked task may be able to start. */
  get dueAt(): number {
    return Math.min(this.blocked.dueAt, this.reservations.dueAt ?? Infinity);
  }

  /** Starts a plan at `now`. */
  wake(now: number): void {
    this.reservations.wake(now);
    for (const gate of this.#all) gate.wake?.(now);
    this.blocked.wake(now);
  }

  /** Whether tasks without keys have to pass any gate. */
  appliesTo(requirements: TaskRequirements): boolean {
    return this.#all.some((gate) => gate.appliesTo(requirements));
  }

  /** Lists the limits on a ready queue, given its first task. */
  ofQueue(head: PendingTask): readonly Allowance[] {
    return this.#all.flatMap((gate) => gate.ofQueue?.(head) ?? NONE);
  }

  /** Lists the limits on a task's keys. */
  ofKeys(task: PendingTask): readonly Allowance[] {
    return task.keys.flatMap((key) => this.#all.flatMap((gate) => gate.ofKey?.(task, key) ?? NONE));
  }

  /** Returns the limit that blocks a ready queue, given its first task. */
  findQueueBlock(head: PendingTask): Allowance | undefined {
    // A step's task has already passed the pauses and limits of its queue, so the step waits only while a new primary
    // restores the rate limits.
    if (head instanceof PendingStep) return this.rates.ofQueue(head)[0];
    for (const gate of this.#all) {
      const allowances = gate.ofQueue?.(head) ?? NONE;
      const block = allowances.length === 0 ? undefined : allowances.reduce(pickLongerBlock, undefined);
      if (block !== undefined) return block;
    }
    return undefined;
  }

  findKeyBlock(task: PendingTask): KeyBlock | undefined {
    for (const gate of task.keys.length === 0 ? NONE : this.#all) {
      let allowance: Allowance | undefined;
      for (const key of task.keys) allowance = pickLongerBlock(allowance, gate.ofKey?.(task, key));
      if (allowance !== undefined) return { gate, allowance };
    }
    return this.breakers.findYield(task);
  }

  /** Whether a hold or an open circuit breaker keeps a task from starting with a key. */
  isHeld(task: PendingTask, key: string): boolean {
    const breaker = this.breakers.ofKey(task, key);
    return this.rates.isHeld(key) || (breaker !== undefined && isBlocking(breaker));
  }

  /** Has a ready queue wait for the result of `findQueueBlock`, or for a key that all its tasks have. */
  blockQueue(readyQueue: ReadyQueue, block: Allowance): void {
    this.blocked.addQueue(readyQueue, block);
    this.#noteSetback(readyQueue.peek() as PendingTask, block);
  }

  /** Sets the first task of a ready queue aside for the result of `findKeyBlock`. */
  park(readyQueue: ReadyQueue, block: KeyBlock): void {
    const task = readyQueue.take() as PendingTask;
    this.blocked.add(task, readyQueue, block);
    this.#noteSetback(task, block.allowance);
  }

  /** Uses up room for a task that has been given a worker. */
  take(task: PendingTask): readonly Charge[] {
    this.endWait(task);
    let charges: readonly Charge[] = NONE;
    for (const gate of this.#all) {
      const own = gate.take?.(task) ?? NONE;
      if (own.length > 0) charges = [...charges, ...own];
    }
    return charges;
  }

  /** Drops the line and the reservation of a task that has been given a worker. */
  endWait(task: PendingTask): void {
    this.blocked.remove(task);
    if (task.setbacks === 0) return;
    this.reservations.remove(task);
    task.clearSetbacks();
  }

  #noteSetback(task: PendingTask, { code, name, waitMs, isContended }: Allowance): void {
    if (isContended) this.reservations.noteSetback(task, { by: `${code} ${name}`, waitMs });
    // Reserved room would stay unused, or be missing for the tasks that precede this one under a serial key.
    else this.reservations.remove(task);
  }
}

function pickLongerBlock(block: Allowance | undefined, other: Allowance | undefined): Allowance | undefined {
  if (other === undefined || !isBlocking(other)) return block;
  return block === undefined || (other.waitMs ?? Infinity) > (block.waitMs ?? Infinity) ? other : block;
}
