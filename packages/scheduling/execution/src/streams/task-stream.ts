import type { Coordination, TransactionPart } from '@reeve/client';
import { readAll, StreamStore } from '@reeve/task-store';
import { type Layout, STREAM_TAKEN, type StreamFailure, StreamLog, type StreamWrite, weighWrite } from '@reeve/tasks';
import type { ActiveAssignment } from '../session/active-assignment.ts';

/** Keeps one task's share of a transaction well below the request limit. */
const CHANGE_WEIGHT_MAX = 64 * 1024;

/** The transaction for the first `writes` of the queue. It is sent unchanged until its outcome is known. */
interface Planned {
  readonly parts: readonly TransactionPart[];
  readonly writes: number;
  readonly failure: StreamFailure | undefined;
}

/** The writes of one assignment that are not stored yet, on the worker's side. */
export class TaskStream {
  readonly active: ActiveAssignment;
  /** Whether the batch that delivered the task has turned out to be gone. */
  hasLeftBatch = false;
  /** The refusals since the last success. */
  refusals = 0;
  /** Whether it is being loaded or waits out a backoff. */
  isPaused = false;
  readonly #store: StreamStore;
  readonly #queue: StreamWrite[] = [];
  readonly #flushes: { readonly upTo: number; readonly resolve: (failure: StreamFailure | undefined) => void }[] = [];
  #stored = 0;
  #log: StreamLog | undefined;
  #version: number | undefined;
  #planned: Planned | undefined;
  #failure: StreamFailure | undefined;

  constructor(active: ActiveAssignment, layout: Layout) {
    this.active = active;
    this.#store = new StreamStore(layout, active.taskId);
  }

  get hasWork(): boolean {
    return this.#queue.length > 0;
  }

  get isOver(): boolean {
    return this.#failure !== undefined;
  }

  add(write: StreamWrite): void {
    if (!this.isOver) this.#queue.push(write);
  }

  /** Resolves when the writes so far are stored, or with the reason why they never will be. */
  flush(): Promise<StreamFailure | undefined> {
    if (!this.hasWork) return Promise.resolve(this.#failure);
    return new Promise((resolve) => this.#flushes.push({ upTo: this.#stored + this.#queue.length, resolve }));
  }

  /** Reads the stored streams. They show whether the planned transaction has been committed. */
  async load(client: Coordination): Promise<void> {
    const [result] = await readAll(client, [this.#store.headPath]);
    const found = this.#store.toHead(result);
    const [sent] = this.#planned?.parts ?? [];
    const isNext = found?.stat.version === (this.#version ?? -1) + 1;
    if (isNext && sent && 'data' in sent && sent.data && found.data?.equals(sent.data)) return this.commit();
    const pages = found === undefined ? [] : await this.#store.readPages(client, found);
    if (pages === undefined) return this.fail(STREAM_TAKEN);
    const { submittedAt, fence, attemptSpec } = this.active;
    this.#log = new StreamLog({ submittedAt, fence, run: attemptSpec?.run ?? 0 }, found && { ...found, pages });
    this.#version = found?.stat.version;
    this.#planned = undefined;
  }

  /** Returns the operations to send next, or none if the queue changes nothing. */
  plan(): readonly TransactionPart[] {
    while (this.#planned === undefined && this.#log !== undefined && this.hasWork) {
      let weight = 0;
      const last = this.#queue.findIndex((write) => {
        weight += weighWrite(write);
        return weight > CHANGE_WEIGHT_MAX;
      });
      const writes = last < 0 ? this.#queue.length : last + 1;
      const change = this.#log.apply(this.#queue.slice(0, writes));
      this.#planned = { parts: this.#store.planChange(change, this.#version), writes, failure: change.failure };
      if (change.head === undefined) this.commit();
    }
    return this.#planned?.parts ?? [];
  }

  commit(): void {
    if (this.#planned === undefined) return;
    const { parts, writes, failure } = this.#planned;
    if (failure !== undefined) return this.fail(failure);
    if (parts.length > 0) this.#version = (this.#version ?? -1) + 1;
    this.#planned = undefined;
    this.refusals = 0;
    this.#queue.splice(0, writes);
    this.#stored += writes;
    while ((this.#flushes[0]?.upTo ?? Number.POSITIVE_INFINITY) <= this.#stored)
      this.#flushes.shift()?.resolve(undefined);
  }

  fail(failure: StreamFailure): void {
    this.#failure ??= failure;
    this.#planned = undefined;
    this.#queue.length = 0;
    for (const { resolve } of this.#flushes.splice(0)) resolve(this.#failure);
  }
}
