import { TimerHeap } from '@reeve/base';
import { MultiMap } from '../backlog/multi-map.ts';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { type Allowance, type Gate, type KeyBlock, NONE, RECHECK_MS } from './gate.ts';
import { type IsRunnable, KeyLine } from './key-line.ts';

/**
 * All that waits for a limit: whole ready queues for that of a queue or handler, and single tasks for that of a key. Each
 * waits for one limit at a time, and costs no CPU time until a gate opens that limit or its timer fires. It then passes
 * through all gates again. Opening a limit that is still full is harmless.
 */
export class BlockedTasks {
  readonly #queues = new Map<ReadyQueue, { readonly name: string; readonly dueAt: number }>();
  readonly #queuesByName = new MultiMap<string, ReadyQueue>();
  readonly #queueTimers = new TimerHeap<ReadyQueue>((one, at) => this.#queues.get(one)?.dueAt === at);
  /** For each key, a line per gate that blocks it. */
  readonly #lines = new Map<string, readonly KeyLine[]>();
  readonly #lineTimers = new TimerHeap<KeyLine>((line, at) => line.dueAt === at);
  readonly #opened = new Set<KeyLine>();
  readonly #isRunnable: IsRunnable;
  #now = 0;

  constructor(isRunnable: IsRunnable) {
    this.#isRunnable = isRunnable;
  }

  /** When the next timer fires; infinite if there is none. */
  get dueAt(): number {
    return Math.min(this.#queueTimers.dueAt ?? Infinity, this.#lineTimers.dueAt ?? Infinity);
  }

  /** Starts a plan at `now`. */
  wake(now: number): void {
    this.#now = now;
    for (let one = this.#queueTimers.takeDue(now); one !== undefined; one = this.#queueTimers.takeDue(now))
      this.#wakeQueue(one);
    for (let line = this.#lineTimers.takeDue(now); line !== undefined; line = this.#lineTimers.takeDue(now)) {
      line.dueAt = Infinity;
      this.#opened.add(line);
    }
  }

  addQueue(readyQueue: ReadyQueue, { name, waitMs = Infinity }: Allowance): void {
    this.removeQueue(readyQueue);
    this.#queues.set(readyQueue, { name, dueAt: this.#now + waitMs });
    this.#queuesByName.add(name, readyQueue);
    if (waitMs !== Infinity) this.#queueTimers.push(readyQueue, this.#now + waitMs);
  }

  removeQueue(readyQueue: ReadyQueue): void {
    const wait = this.#queues.get(readyQueue);
    if (wait === undefined) return;
    this.#queues.delete(readyQueue);
    this.#queuesByName.delete(wait.name, readyQueue);
  }

  /** Parks a task that was taken from its ready queue. */
  add(task: PendingTask, readyQueue: ReadyQueue, { gate, allowance }: KeyBlock): void {
    const line = this.findLine(gate, allowance.name) ?? this.#addLine(new KeyLine(gate, allowance, this.#isRunnable));
    // A released task that is parked again shows that the key is full, so remove it without scheduling a check of the
    // line.
    if (task.line === line) line.remove(task);
    else this.remove(task);
    line.add(task, readyQueue);
    // If the room is only reserved, a task of another ready queue must not take it ahead of those behind this one.
    this.#wait(line, line.stopAt(allowance));
  }

  /** Call when a task stops being parked or ready. */
  remove(task: PendingTask): void {
    const { line } = task;
    if (line instanceof KeyLine && line.remove(task)) this.#opened.add(line);
  }

  findLine(gate: Gate, key: string): KeyLine | undefined {
    return this.#lines.get(key)?.find((line) => line.gate === gate);
  }

  *lines(): Iterable<KeyLine> {
    for (const lines of this.#lines.values()) yield* lines;
  }

  /** Reports that a limit of this queue, handler or key may have gained room. */
  open(name: string): void {
    for (const readyQueue of this.#queuesByName.get(name)) this.#wakeQueue(readyQueue);
    for (const line of this.#lines.get(name) ?? NONE) this.#opened.add(line);
  }

  openAllQueues(): void {
    for (const readyQueue of this.#queues.keys()) this.#wakeQueue(readyQueue);
  }

  openAllKeys(): void {
    // The ready queues of batch handlers wait for their keys as a whole.
    this.openAllQueues();
    for (const line of this.lines()) {
      line.reset();
      this.#opened.add(line);
    }
  }

  /** Returns the tasks of opened keys to their ready queues, as far as the keys have room. */
  release(): void {
    if (this.#opened.size === 0) return;
    for (const line of this.#opened) {
      const block = line.release();
      if (block !== undefined) this.#wait(line, block);
      else if (line.isEmpty) this.#removeLine(line);
    }
    this.#opened.clear();
  }

  #wakeQueue(readyQueue: ReadyQueue): void {
    this.removeQueue(readyQueue);
    readyQueue.wake();
  }

  #wait(line: KeyLine, { code, waitMs = Infinity }: Allowance): void {
    line.code = code;
    const isRechecked = code === 'key_rate_limited' && waitMs > RECHECK_MS && line.hasUnequalCosts;
    const dueAt = this.#now + (isRechecked ? RECHECK_MS : waitMs);
    if (line.dueAt <= dueAt) return;
    line.dueAt = dueAt;
    this.#lineTimers.push(line, line.dueAt);
  }

  #addLine(line: KeyLine): KeyLine {
    this.#lines.set(line.key, [line].concat(this.#lines.get(line.key) ?? NONE));
    return line;
  }

  #removeLine(line: KeyLine): void {
    line.dueAt = Infinity;
    const others = this.#lines.get(line.key)?.filter((other) => other !== line) ?? NONE;
    if (others.length > 0) this.#lines.set(line.key, others);
    else this.#lines.delete(line.key);
  }
}
