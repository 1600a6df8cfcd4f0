import { retryBackoff } from '@reeve/attempts/retry-backoff';
import { backoffMs, codeOf, type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Coordination, MULTI_BYTES_TARGET, type TransactionPart } from '@reeve/client';
import { addBucket, failedMultiPart, measureParts } from '@reeve/task-store';
import { type Layout, STREAM_TAKEN, type StreamFailure, type StreamWrite } from '@reeve/tasks';
import type { ActiveAssignment } from '../session/active-assignment.ts';
import { TaskStream } from './task-stream.ts';

/** The minimum time between the starts of two transactions. */
const INTERVAL_MS = 10;
/** Each task of a transaction costs a write, events and a read, so a transaction of many tasks gathers more chunks. */
const INTERVAL_MS_PER_TASK = 0.2;
const INTERVAL_MS_MAX = 40;
/** About ten seconds. The poll of an HTTP worker waits for its writes, and has to end well within its lease. */
const REFUSALS_MAX = { local: 10, remote: 5 };
const FINAL_CODES: ReadonlySet<string | undefined> = new Set(['no_auth', 'stream_unreadable', 'not_initialisable']);

export interface StreamWriterOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly workerId: string;
  readonly kind: keyof typeof REFUSALS_MAX;
  readonly logger: Logger;
}

/** A task's share of a transaction: at `start` the check of its assignment or batch, then its head. */
interface Share {
  readonly stream: TaskStream;
  readonly start: number;
  readonly batch: string | undefined;
}

/** Stores the streams of all tasks of a worker session, with one fenced transaction in flight at a time. */
export class StreamWriter {
  readonly #options: StreamWriterOptions;
  readonly #streams = new Map<ActiveAssignment, TaskStream>();
  /** In the order of their turns. */
  readonly #ready = new Set<TaskStream>();
  #isWriting = false;

  constructor(options: StreamWriterOptions) {
    this.#options = options;
  }

  has(active: ActiveAssignment): boolean {
    return this.#streams.has(active);
  }

  write(active: ActiveAssignment, write: StreamWrite): void {
    const stream = this.#streams.get(active) ?? this.#open(active);
    stream.add(write);
    this.#schedule(stream);
  }

  async flush(active: ActiveAssignment): Promise<StreamFailure | undefined> {
    return this.#streams.get(active)?.flush();
  }

  /** Call it before the result is written: the assignment's path may then name a later attempt. */
  release(active: ActiveAssignment): void {
    if (this.#streams.size === 0) return;
    this.#streams.get(active)?.fail(STREAM_TAKEN);
    this.#streams.delete(active);
  }

  close(): void {
    for (const active of this.#streams.keys()) this.release(active);
  }

  #open(active: ActiveAssignment): TaskStream {
    const { client, layout } = this.#options;
    const stream = new TaskStream(active, layout);
    this.#streams.set(active, stream);
    // The attempt starts again if its process crashes.
    if (active.attemptSpec !== undefined) active.attemptSpec.hasStreams = true;
    void this.#pause(stream, async () => {
      await addBucket(client, layout.streams, active.taskId);
      await stream.load(client);
    });
    return stream;
  }

  /** Keeps a task out of the transactions until `work` has succeeded, so that it delays no other task. */
  async #pause(stream: TaskStream, work: () => Promise<void>): Promise<void> {
    stream.isPaused = true;
    this.#ready.delete(stream);
    for (let failures = 1; !stream.isOver; failures += 1) {
      try {
        await work();
        break;
      } catch (error) {
        if (FINAL_CODES.has(codeOf(error))) stream.fail(toRefusal(error));
        else await this.#backOff(error, failures);
      }
    }
    stream.isPaused = false;
    this.#schedule(stream);
  }

  #schedule(stream: TaskStream): void {
    if (stream.isPaused || !stream.hasWork) return;
    this.#ready.add(stream);
    if (!this.#isWriting) void this.#writeAll();
  }

  async #writeAll(): Promise<void> {
    this.#isWriting = true;
    for (let failures = 0; this.#ready.size > 0;) {
      const { parts, shares } = this.#plan();
      if (shares.length === 0) continue;
      try {
        const interval = sleep(Math.min(INTERVAL_MS_MAX, Math.max(INTERVAL_MS, shares.length * INTERVAL_MS_PER_TASK)));
        await this.#options.client.multi(parts);
        failures = 0;
        for (const { stream } of shares) stream.commit();
        await interval;
      } catch (error) {
        const { failedPart = -1 } = failedMultiPart(error) ?? {};
        const share = shares.findLast(({ start }) => start <= failedPart);
        if (share === undefined) await this.#backOff(error, ++failures);
        else if (failedPart === share.start && codeOf(error) === 'no_node') this.#onFenced(share);
        else this.#onRefused(share.stream, error);
      }
      for (const { stream } of shares) this.#schedule(stream);
    }
    this.#isWriting = false;
  }

  #plan(): { readonly parts: readonly TransactionPart[]; readonly shares: readonly Share[] } {
    const { client, layout, workerId } = this.#options;
    const parts: TransactionPart[] = [];
    const shares: Share[] = [];
    let bytes = 0;
    for (const stream of this.#ready) {
      const own = stream.plan();
      bytes += measureParts(client, own);
      if (bytes > MULTI_BYTES_TARGET && shares.length > 0) break;
      this.#ready.delete(stream);
      if (own.length === 0) continue;
      const batch = stream.hasLeftBatch ? undefined : stream.active.batch;
      const path =
        batch === undefined ? layout.assignment(workerId, stream.active.taskId) : layout.batch(workerId, batch);
      shares.push({ stream, start: parts.length, batch });
      parts.push({ op: 'check', path }, ...own);
    }
    return { parts, shares };
  }

  #onFenced({ stream, batch }: Share): void {
    if (batch === undefined) return stream.fail(STREAM_TAKEN);
    // The primary may have replaced the batch with single assignments.
    for (const other of this.#streams.values()) other.hasLeftBatch ||= other.active.batch === batch;
  }

  #onRefused(stream: TaskStream, error: unknown): void {
    const { client, kind } = this.#options;
    const code = codeOf(error);
    stream.refusals += 1;
    if (FINAL_CODES.has(code) || stream.refusals > REFUSALS_MAX[kind]) return stream.fail(toRefusal(error));
    // A conflict is usually the same transaction, committed before its reply was lost.
    const isConflict = code === 'bad_version' || code === 'node_exists';
    void this.#pause(stream, () => (isConflict ? stream.load(client) : this.#backOff(error, stream.refusals)));
  }

  async #backOff(error: unknown, failures: number): Promise<void> {
    if (this.#streams.size === 0) return;
    const waitMs = backoffMs(retryBackoff, failures, Math.random);
    const facts = { code: codeOf(error), reason: messageOf(error), waitMs };
    this.#options.logger.warn({ event: 'streams_not_stored', ...facts }, 'cannot store the streams of tasks; retrying');
    await sleep(waitMs);
  }
}

function toRefusal(error: unknown): StreamFailure {
  const cause =
    codeOf(error) === 'throttled_op' ? 'The coordinator is full or overloaded.' : 'Check the quotas and the roles.';
  const advice = `${cause} See "reeve coordinator status".`;
  return { code: 'stream_refused', message: `The task's streams cannot be stored: ${messageOf(error)}. ${advice}` };
}
