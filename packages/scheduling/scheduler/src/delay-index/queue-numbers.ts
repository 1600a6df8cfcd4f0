/** A row has 16 bits for the number. */
const QUEUES_MAX = 2 ** 16;

/** The number of rows of one queue. */
export interface QueueCount {
  readonly queue: string;
  readonly tasks: number;
}

interface Entry extends QueueCount {
  readonly number: number;
  tasks: number;
}

/** Numbers the queues that rows refer to, and counts their rows. */
export class QueueNumbers {
  readonly #byName = new Map<string, Entry>();
  readonly #byNumber: (Entry | undefined)[] = [];
  readonly #freeNumbers: number[] = [];

  all(): Iterable<QueueCount> {
    return this.#byName.values();
  }

  count(queue: string): number {
    return this.#byName.get(queue)?.tasks ?? 0;
  }

  nameOf(number: number): string {
    return (this.#byNumber[number] as Entry).queue;
  }

  /** Counts a row, and returns the number of its queue. Undefined if no number is left. */
  acquire(queue: string): number | undefined {
    const entry = this.#byName.get(queue) ?? this.#add(queue);
    if (entry !== undefined) entry.tasks += 1;
    return entry?.number;
  }

  release(number: number): void {
    const entry = this.#byNumber[number] as Entry;
    entry.tasks -= 1;
    if (entry.tasks > 0) return;
    this.#byName.delete(entry.queue);
    this.#byNumber[number] = undefined;
    this.#freeNumbers.push(number);
  }

  #add(queue: string): Entry | undefined {
    if (this.#byName.size === QUEUES_MAX) return undefined;
    const entry = { queue, number: this.#freeNumbers.pop() ?? this.#byNumber.length, tasks: 0 };
    this.#byName.set(queue, entry);
    this.#byNumber[entry.number] = entry;
    return entry;
  }
}
