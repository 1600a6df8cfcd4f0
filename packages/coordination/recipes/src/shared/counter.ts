import { type Backoff, backoffMs, invariant } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Coordination, Znode } from '@reeve/client';
import { readOrCreate } from '../recipe/ensure-path.ts';
import { recipeError } from '../recipe/recipe-error.ts';
import { retrying } from '../recipe/retrying.ts';
import { raceWithAbort, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { Batcher, type Pending } from './batcher.ts';
import { failedAt, OnceWriter, type Written } from './once-writer.ts';
import { WriteTurns } from './turns.ts';

/** Backoff after a version conflict. */
const contention: Backoff = { baseMs: 2, factor: 2, ceilingMs: 8, jitter: 1 };
/** After this many conflicts, the writer queues for a turn. */
const CONFLICTS_MAX = 2;

/** The counter's value at a znode version. */
interface VersionedCount {
  readonly value: number;
  readonly version: number;
}

type Change = (value: number) => number;

/**
 * A distributed counter. Each addition is applied exactly once, even across connection loss. Concurrent additions from
 * one client are batched into one write.
 *
 * The value is stored as decimal text. Compatible with kazoo's `Counter`.
 *
 * @example
 * const visits = new Counter(client, '/visits');
 * console.log(await visits.add(1));
 * await visits.stop();
 */
export class Counter {
  readonly path: string;
  readonly #client: Coordination;
  readonly #writer: OnceWriter;
  readonly #turns: WriteTurns;
  readonly #changes: Batcher<Change, number>;
  readonly #stopped = new AbortController();
  /** The result of this client's last write, which saves a read when there is no contention. */
  #cached: VersionedCount | undefined;

  /** @param path the counter's znode. Created if missing. Empty data counts as 0. */
  constructor(client: Coordination, path: string) {
    this.path = path;
    this.#client = client;
    this.#writer = new OnceWriter(client, path);
    this.#turns = new WriteTurns(client, path);
    this.#changes = new Batcher(path, (pending) => this.#write(pending));
  }

  /**
   * Reads the value from the connected server. It reflects all of this client's completed writes.
   *
   * @throws RecipeError `unreadable`, `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   */
  async get(options: WaitOptions = {}): Promise<number> {
    const abortSignal = toAbortSignal(options, this.#stopped.signal);
    const { value } = await raceWithAbort(abortSignal, this.path, this.#read(abortSignal));
    return value;
  }

  /**
   * Atomically adds an integer, which may be negative, and returns the new value. After an abort or timeout, the
   * outcome is unknown.
   *
   * @throws RecipeError `out_of_range` beyond ±2^53, or `in_doubt` if the session ended before the response
   * @throws RecipeError `unreadable`, `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  add(amount: number, options: WaitOptions = {}): Promise<number> {
    invariant(Number.isSafeInteger(amount), 'amount must be a safe integer');
    return this.#changes.request((value) => value + amount, options);
  }

  /** Sets the value. Throws the same errors as `add`. */
  async set(value: number, options: WaitOptions = {}): Promise<void> {
    invariant(Number.isSafeInteger(value), 'value must be a safe integer');
    await this.#changes.request(() => value, options);
  }

  /** Fails pending calls and removes helper znodes. The value remains. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    const stopped = recipeError('stopped', this.path);
    this.#stopped.abort(stopped);
    this.#changes.end(stopped);
    await Promise.all([this.#writer.stop(), this.#turns.stop()]);
  }

  async #write(pending: Pending<Change, number>[]): Promise<void> {
    const batch = pending.splice(0);
    try {
      for (let failures = 1; (await this.#writeOnce(batch)) === 'conflict'; failures += 1) {
        this.#cached = undefined;
        if (this.#turns.isOurs) continue;
        if (failures >= CONFLICTS_MAX) this.#turns.request();
        await sleep(backoffMs(contention, failures, Math.random));
      }
    } catch (error) {
      this.#cached = undefined;
      for (const { reject } of batch) reject(error);
    }
  }

  async #writeOnce(batch: Pending<Change, number>[]): Promise<'written' | 'conflict'> {
    await this.#turns.begin(this.#stopped.signal);
    const { value, version } = this.#cached ?? (await this.#read(this.#stopped.signal));
    const { last, answers } = this.#applyChanges(batch, value);
    if (answers.length === 0) return 'written';
    let written: Written;
    try {
      written = await this.#writer.write([
        { op: 'setData', path: this.path, data: Buffer.from(String(last)), version },
      ]);
    } catch (error) {
      if (failedAt(error, 'bad_version') === undefined && failedAt(error, 'no_node') === undefined) throw error;
      return 'conflict';
    }
    this.#cached = { value: last, version: version + 1 };
    for (const answer of answers) answer();
    await this.#turns.recordWrite(written === 'answer_lost' ? undefined : written[0]?.stat, this.#stopped.signal);
    return 'written';
  }

  /** Applies the changes in order. A change that overflows is rejected without affecting the others. */
  #applyChanges(batch: Pending<Change, number>[], value: number) {
    let last = value;
    const answers: (() => void)[] = [];
    for (const { request, resolve, reject } of batch) {
      const next = request(last);
      if (!Number.isSafeInteger(next)) {
        reject(recipeError('out_of_range', this.path));
        continue;
      }
      last = next;
      answers.push(() => resolve(next));
    }
    return { last, answers };
  }

  async #read(stopped: AbortSignal): Promise<VersionedCount> {
    // The data is empty at first, because kazoo's counters cannot read null.
    const read = () => readOrCreate(this.#client, this.path, { initial: Buffer.alloc(0) });
    return this.#parse(await retrying({ client: this.#client, path: this.path, stopped }, read));
  }

  #parse({ data, stat }: Znode): VersionedCount {
    const text = String(data ?? '');
    const value = Number(text);
    if (/^(-?\d+)?$/.test(text) && Number.isSafeInteger(value)) return { value, version: stat.version };
    throw recipeError('unreadable', this.path);
  }
}
