import { costOfKey, type TaskRequirements } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { Contenders } from '../fairness/contenders.ts';
import { FairQueue } from '../fairness/fair-queue.ts';
import { precedes } from '../fairness/start-order.ts';
import { type Allowance, type Gate, isBlocking, NONE } from './gate.ts';

/** Whether a task has a worker and is not paused. Only then do others wait for it. */
export type IsRunnable = (task: PendingTask) => boolean;

/** The tasks of a line that come from one ready queue, and so need the same workers. */
class Section extends FairQueue {
  readonly readyQueue: ReadyQueue;
  /** The task that was released last, while it is in the ready queue. The others could not start before it. */
  released: PendingTask | undefined = undefined;

  constructor(line: KeyLine, readyQueue: ReadyQueue) {
    super((task) => line.has(task));
    this.readyQueue = readyQueue;
  }

  /** Whether its first task is not represented in the ready queue by an earlier one. */
  get needsRelease(): boolean {
    return this.released === undefined || precedes(this.peek() as PendingTask, this.released);
  }
}

/**
 * The tasks that one gate blocks for one key, in start order. Tenants that share the key share it fairly.
 *
 * A released task may not start: it can be cancelled, lack a worker or meet another limit. So while the key has room,
 * every ready queue with tasks here has at least one released task, and the line is checked again when that task leaves.
 */
export class KeyLine {
  readonly gate: Gate;
  readonly key: string;
  /** When to check it again. Maintained by `BlockedTasks`. */
  dueAt = Infinity;
  /** The reason why it was last found blocked. */
  code: Allowance['code'];
  /** Whether tasks of several queues have waited here for a limit. A serial key has an order of its own. */
  spansQueues = false;
  #queue: string | undefined;
  readonly #sections = new Map<TaskRequirements, Section>();
  readonly #isRunnable: IsRunnable;

  constructor(gate: Gate, { name, code }: Allowance, isRunnable: IsRunnable) {
    this.#isRunnable = isRunnable;
    this.gate = gate;
    this.key = name;
    this.code = code;
  }

  get isEmpty(): boolean {
    return this.#sections.size === 0;
  }

  /** The first task that waits for nothing but its turn. */
  get first(): PendingTask | undefined {
    let first: PendingTask | undefined;
    for (const section of this.#sections.values()) {
      const head = section.peek() as PendingTask;
      if (section.needsRelease && (first === undefined || precedes(head, first)) && this.#isRunnable(head))
        first = head;
    }
    return first;
  }

  /** Whether a task may be waiting only because a costlier one from another ready queue is ahead of it. */
  get hasUnequalCosts(): boolean {
    if (this.#sections.size < 2) return false;
    const costs = [...this.#sections.values()].map((section) => costOfKey(section.peek()?.cost, this.key));
    return costs.some((cost) => cost !== costs[0]);
  }

  has({ stage, line }: PendingTask): boolean {
    return stage === 'parked' && line === this;
  }

  /** Whether a parked task stays here until another one leaves its ready queue. */
  isBehindReleased(task: PendingTask): boolean {
    return this.#findSection(task)?.released !== undefined;
  }

  sections(): Iterable<Pick<Section, 'readyQueue' | 'size'>> {
    return this.#sections.values();
  }

  add(task: PendingTask, readyQueue: ReadyQueue): void {
    const section = this.#findSection(task) ?? new Section(this, readyQueue);
    this.#sections.set(readyQueue.requirements, section);
    this.#queue ??= readyQueue.requirements.queue;
    this.spansQueues ||= this.#queue !== readyQueue.requirements.queue && this.gate.findNext === undefined;
    task.stage = 'parked';
    task.line = this;
    section.add(task);
    readyQueue.count('parked', 1);
  }

  /** Removes a parked or released task. Returns whether the line must be checked again. */
  remove(task: PendingTask): boolean {
    const section = this.#findSection(task);
    const isParked = this.has(task);
    task.line = undefined;
    if (section === undefined) return false;
    // Removing a parked task needs a check too, because the next one may cost less and fit.
    if (isParked) this.#takeOut(task, section);
    else if (section.released === task) section.released = undefined;
    else return false;
    return true;
  }

  /** Has the next `release` use all room, whatever earlier calls have released. */
  reset(): void {
    for (const section of this.#sections.values()) section.released = undefined;
  }

  /** Returns tasks to their ready queues while the key has room. Returns the limit if it blocks the next task. */
  release(): Allowance | undefined {
    if (this.gate.findNext !== undefined) return this.#releaseOnly(this.gate.findNext(this.key));
    const sections = [...this.#sections.values()].filter(({ needsRelease }) => needsRelease);
    // The room is promised already if tasks from an earlier call have yet to start.
    let promised = sections.some(({ released }) => released !== undefined) ? Infinity : 0;
    const contenders = new Contenders(sections);
    let passedBlock: Allowance | undefined;
    for (let section = contenders.first; section !== undefined; section = contenders.first) {
      const task = section.peek() as PendingTask;
      const allowance = this.gate.ofKey?.(task, this.key);
      if (allowance === undefined || !isBlocking(allowance, section.needsRelease ? 0 : promised)) {
        promised += allowance?.cost ?? 0;
        // With several tenants, release one task at a time: each start changes whose turn it is, and triggers another
        // check.
        if (section.soleAccount === undefined) contenders.remove(section);
        this.#release(task, section);
        continue;
      }
      contenders.remove(section);
      if (!section.needsRelease) continue;
      if (allowance.reservedFor !== undefined || this.#isRunnable(task)) return this.stopAt(allowance);
      passedBlock = allowance;
    }
    return passedBlock;
  }

  /**
   * Releases the tasks for which the blocking room is reserved. Reservations go by age and the line by fairness, so
   * such a task may be parked behind one that waits for it.
   */
  stopAt(block: Allowance): Allowance {
    for (const earlier of block.reservedFor ?? NONE) this.#releaseOnly(earlier);
    return block;
  }

  #releaseOnly(task: PendingTask | undefined): Allowance | undefined {
    if (task === undefined || !this.has(task)) return undefined;
    const allowance = this.gate.ofKey?.(task, this.key);
    if (allowance !== undefined && isBlocking(allowance)) return allowance;
    this.#release(task, this.#findSection(task) as Section);
    return undefined;
  }

  #findSection({ requirements }: PendingTask): Section | undefined {
    return requirements && this.#sections.get(requirements);
  }

  #release(task: PendingTask, section: Section): void {
    this.#takeOut(task, section);
    section.released = task;
    section.readyQueue.add(task);
  }

  #takeOut(task: PendingTask, section: Section): void {
    task.stage = 'away';
    section.remove(task);
    section.readyQueue.count('parked', -1);
    if (section.peek() === undefined) this.#sections.delete(section.readyQueue.requirements);
  }
}
