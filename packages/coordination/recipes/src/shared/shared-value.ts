import { type Backoff, backoffMs, codeOf, copyArgument, invariant, SingleFlight } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Coordination, isFinal, type SessionChange } from '@reeve/client';
import { retryCleanup } from '../recipe/cleanup.ts';
import { readOrCreate } from '../recipe/ensure-path.ts';
import { recipeError, requireKnownOptions } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import { retrying } from '../recipe/retrying.ts';
import { raceWithAbort, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { Batcher, type Pending } from './batcher.ts';
import { failedAt, OnceWriter } from './once-writer.ts';

/**
 * `following`: up to date. `stale`: disconnected, and serving the last known value. `lost`: the session ended, or the
 * server rejected a request. `stopped`: `stop` was called. The last two states are terminal.
 */
export type SharedValueState = 'idle' | 'following' | 'stale' | 'lost' | 'stopped';

/** A value and its version. */
export interface Versioned {
  readonly data: Buffer;
  /** Increments with each write. Restarts at 0 if the znode is deleted and recreated. */
  readonly version: number;
}

/** Events emitted by a `SharedValue`. */
export type SharedValueEvent =
  /** This client or another changed the value. `previous` is the last value that this client saw. */
  | { readonly kind: 'changed'; readonly value: Versioned; readonly previous: Versioned }
  | { readonly kind: 'lost'; readonly reason: 'session_over' | 'refused'; readonly cause?: unknown };

/** Options of `SharedValue`. */
export interface SharedValueOptions {
  readonly path: string;
  /** The value to create the znode with if it is missing. Default: empty. */
  readonly initial?: Uint8Array;
}

/** A queued write. */
interface Write {
  /** Computes the new data from the current data. */
  readonly change: (data: Buffer) => Uint8Array;
  /** The expected version. `newest` uses the latest known version and retries on conflict. */
  readonly ifVersion: number | 'any' | 'newest';
}

/** Backoff after a version conflict. */
const contention: Backoff = { baseMs: 4, factor: 2, ceilingMs: 250, jitter: 1 };

/**
 * A watched value with compare-and-set updates. Compatible with Curator's `SharedValue`.
 *
 * @example
 * const motto = new SharedValue(client, { path: '/motto', initial: Buffer.from('festina lente') });
 * await motto.start();
 * await motto.update((data) => Buffer.from(`${data}!`));
 * await motto.stop();
 */
export class SharedValue {
  readonly events: RecipeEvents<SharedValueEvent>;
  readonly #client: Coordination;
  readonly #path: string;
  readonly #initial: Uint8Array;
  readonly #hub: EventHub<SharedValueEvent>;
  readonly #writer: OnceWriter;
  readonly #writes: Batcher<Write, Versioned | 'other_version'>;
  readonly #stopped = new AbortController();
  readonly #refreshes = new SingleFlight(() => this.#refreshOnce());
  #state: SharedValueState = 'idle';
  #value: Versioned | undefined;
  /** The zxid of the newest value seen, so that a late response cannot replace it with an older one. */
  #mzxid = -1;
  #unsubscribe: () => void = () => undefined;

  constructor(client: Coordination, options: SharedValueOptions) {
    requireKnownOptions(options, 'SharedValue', { path: true, initial: true });
    const { path, initial = Buffer.alloc(0) } = options;
    this.#client = client;
    this.#path = path;
    this.#initial = copyArgument(initial);
    this.#hub = new EventHub(path);
    this.events = this.#hub;
    this.#writer = new OnceWriter(client, path);
    this.#writes = new Batcher(path, (pending) => this.#write(pending));
  }

  get state(): SharedValueState {
    return this.#state;
  }

  /** The latest known value. Throws if `start` has not completed. */
  get value(): Versioned {
    invariant(this.#value !== undefined, 'await start() before reading the value');
    return this.#value;
  }

  /**
   * Starts watching and resolves once the value is loaded.
   *
   * @throws RecipeError `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async start(options: WaitOptions = {}): Promise<void> {
    invariant(this.#state === 'idle', 'start() can only be called once');
    this.#unsubscribe = this.#client.onSession((change) => this.#sessionChanged(change));
    const abortSignal = toAbortSignal(options, this.#stopped.signal);
    try {
      await raceWithAbort(abortSignal, this.#path, this.#refreshes.run());
    } catch (error) {
      await this.stop();
      throw error;
    }
    if (this.#state === 'idle') this.#state = 'following';
  }

  /** Writes the value unconditionally. Throws the same errors as `update`. */
  async set(data: Uint8Array, options: WaitOptions = {}): Promise<void> {
    const copy = copyArgument(data);
    await this.#writes.request({ change: () => copy, ifVersion: 'any' }, options);
  }

  /** Writes the value if it is still at `version`, and returns whether it was. Throws the same errors as `update`. */
  async compareAndSet(data: Uint8Array, { version, ...options }: WaitOptions & { version: number }): Promise<boolean> {
    const copy = copyArgument(data);
    return (await this.#writes.request({ change: () => copy, ifVersion: version }, options)) !== 'other_version';
  }

  /**
   * Atomically replaces the value with the result of `change`, which is called again after a conflict. Returns the
   * value written.
   *
   * @throws RecipeError `in_doubt` if the session ended before the response
   * @throws RecipeError `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   * @throws any error of `change`
   */
  async update(change: (data: Buffer) => Uint8Array, options: WaitOptions = {}): Promise<Versioned> {
    return (await this.#writes.request({ change, ifVersion: 'newest' }, options)) as Versioned;
  }

  /** Removes the watch and helper znodes. The value remains. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    if (this.#state === 'stopped') return;
    this.#end('stopped');
    await this.#writer.stop();
    await retryCleanup(this.#client, this.#path, () => this.#client.unwatch(this.#path, this.#changed));
  }

  get #isOver(): boolean {
    return this.#state === 'lost' || this.#state === 'stopped';
  }

  /** Processes one write at a time, so that each sees the result of the previous one. */
  async #write(pending: Pending<Write, Versioned | 'other_version'>[]): Promise<void> {
    for (const { request, resolve, reject } of pending.splice(0, 1)) {
      try {
        for (let failures = 1; ; failures += 1) {
          const written = await this.#writeOnce(request);
          if (written !== 'other_version' || request.ifVersion !== 'newest') return resolve(written);
          await this.#refreshOnce();
          await sleep(backoffMs(contention, failures, Math.random));
        }
      } catch (error) {
        reject(error);
      }
    }
  }

  async #writeOnce({ change, ifVersion }: Write): Promise<Versioned | 'other_version'> {
    const { version } = this.value;
    const data = Buffer.from(change(this.value.data));
    const expected = ifVersion === 'any' ? {} : { version: ifVersion === 'newest' ? version : ifVersion };
    try {
      const written = await this.#writer.write([{ op: 'setData', path: this.#path, data, ...expected }]);
      const stat = written === 'answer_lost' ? undefined : written[0]?.stat;
      if (stat !== undefined) this.#accept(data, stat);
      // The response was lost. Read the znode so that the caller sees its own write.
      else await this.#refreshOnce().catch(() => undefined);
      return { data, version: stat?.version ?? (expected.version ?? version) + 1 };
    } catch (error) {
      if (failedAt(error, 'bad_version') === undefined) throw error;
      return 'other_version';
    }
  }

  readonly #changed = (): void => {
    if (!this.#isOver) this.#refreshes.run().catch((error) => this.#fail(error));
  };

  async #refreshOnce(): Promise<void> {
    await retrying({ client: this.#client, path: this.#path, stopped: this.#stopped.signal }, async () => {
      const { data, stat } = await readOrCreate(this.#client, this.#path, {
        initial: this.#initial,
        watch: this.#changed,
      });
      this.#accept(data ?? Buffer.alloc(0), stat);
    });
    // Stopped while the read was in flight, so remove the watch.
    if (this.#isOver) await this.#client.unwatch(this.#path, this.#changed);
  }

  #accept(data: Buffer, { version, mzxid }: { readonly version: number; readonly mzxid: number }): void {
    if (mzxid <= this.#mzxid || this.#isOver) return;
    const previous = this.#value;
    this.#mzxid = mzxid;
    this.#value = { data, version };
    if (previous !== undefined) this.#hub.emit({ kind: 'changed', value: this.#value, previous });
  }

  #sessionChanged({ to }: SessionChange): void {
    if (isFinal(to)) this.#fail(recipeError('session_over', this.#path));
    else if (this.#state === 'following' || this.#state === 'stale') {
      this.#state = to === 'connected' ? 'following' : 'stale';
    }
  }

  #fail(error: unknown): void {
    if (this.#isOver) return;
    const isOver = isFinal(this.#client.state) || codeOf(error) === 'session_over';
    this.#hub.emit({ kind: 'lost', ...(isOver ? { reason: 'session_over' } : { reason: 'refused', cause: error }) });
    this.#end('lost');
    this.#writer.stop().catch(() => undefined);
  }

  #end(state: 'lost' | 'stopped'): void {
    const reason = recipeError(state === 'lost' ? 'session_over' : 'stopped', this.#path);
    this.#state = state;
    this.#stopped.abort(reason);
    this.#writes.end(reason);
    this.#unsubscribe();
    this.#hub.end();
  }
}
