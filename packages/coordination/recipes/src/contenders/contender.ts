import { type Clock, deferred, ignoreCodes, invariant } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { type Coordination, monotonicClock, type SessionChange, type WatchedEvent } from '@reeve/client';
import { disarm, retryCleanup } from '../recipe/cleanup.ts';
import { RecipeError, recipeError } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import { retrying } from '../recipe/retrying.ts';
import { raceWithAbort, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { listContenders } from './participants.ts';
import { ProtectedZnode, type ProtectedZnodeOptions } from './protected-znode.ts';

/**
 * `waiting`: queued behind other contenders. `granted`: holds the lock. `lost`: the lock or the queue position was
 * lost. `left`: `leave` was called. The last two states are terminal.
 */
export type ContenderState = 'idle' | 'waiting' | 'granted' | 'lost' | 'left';

/** Why a lock, a leadership or a queue item was lost. */
export type LossReason =
  /** The session ended, which deleted the znode. */
  | 'session_over'
  /** The client has been disconnected for so long that the session may be about to expire. */
  | 'session_suspended'
  /** Another client deleted the znode. */
  | 'removed'
  /** The server rejected a request. See `cause`. */
  | 'refused';

export type ContenderEvent =
  | { readonly kind: 'granted' }
  /** Another client set the znode's data. */
  | { readonly kind: 'written'; readonly data: Buffer }
  | ContenderLoss;

/** The involuntary end of a contender. */
export interface ContenderLoss {
  readonly kind: 'lost';
  readonly reason: LossReason;
  /** The server's error, when the reason is `refused`. */
  readonly cause?: unknown;
}

/** Controls when a disconnected holder gives up a lock. */
export interface SafetyOptions {
  /**
   * How long before the session deadline a disconnected holder considers its lock lost, in milliseconds. Default: a
   * sixth of the session timeout. Set it to the session timeout to give up on any disconnect.
   */
  readonly safetyMs?: number | undefined;
  /** The client's clock. Default: `monotonicClock`. */
  readonly clock?: Clock | undefined;
}

export interface ContenderOptions extends ProtectedZnodeOptions, SafetyOptions {
  /** The fencing token. Default: the creation zxid of the znode. */
  readonly fence?: number | undefined;
  /** What to watch while waiting: the blocking contender (`one`) or the parent's child list (`line`). */
  readonly follows?: 'one' | 'line';
  /**
   * Given the sorted contender names and this contender's index, returns the contender that blocks it, or `undefined`
   * if it can be granted. Default: its predecessor.
   */
  readonly ahead?: (contenders: readonly string[], own: number) => string | undefined;
}

/**
 * One contender for a lock or election: an ephemeral sequential znode. It watches only the contender that blocks it,
 * which avoids the herd effect.
 */
export class Contender {
  readonly events: RecipeEvents<ContenderEvent>;
  readonly #client: Coordination;
  readonly #options: ContenderOptions;
  readonly #own: ProtectedZnode;
  readonly #hub: EventHub<ContenderEvent>;
  readonly #ended = new AbortController();
  #state: ContenderState = 'idle';
  #czxid = 0;
  #written: Buffer | undefined;
  /** The path watched in addition to the contender's own znode: the blocking contender or the parent. */
  #watched: string | undefined;
  #unsubscribe: () => void = () => undefined;
  #safetyTimer: NodeJS.Timeout | undefined;
  #checking: 'idle' | 'running' | 'rerun' = 'idle';
  #withdrawing: Promise<void> | undefined;
  #loss: ContenderLoss | undefined;

  constructor(client: Coordination, options: ContenderOptions) {
    this.#client = client;
    this.#options = options;
    this.#own = new ProtectedZnode(client, options);
    this.#hub = new EventHub(options.path);
    this.events = this.#hub;
  }

  /** Checks the session deadline, so a process that was paused too long sees `lost`. */
  get state(): ContenderState {
    if (this.#state === 'granted' && this.#safetyLeftMs() <= 0) this.#lose('session_suspended');
    return this.#state;
  }

  /** The znode's path, once it has been created. */
  get path(): string | undefined {
    return this.#own.path;
  }

  /** The creation zxid of the znode. It increases with each contender, so it serves as a fencing token. */
  get czxid(): number {
    return this.#czxid;
  }

  /** The fencing token: `czxid`, unless this contender shares the position of another. */
  get fence(): number {
    return this.#options.fence ?? this.#czxid;
  }

  get loss(): ContenderLoss | undefined {
    return this.#loss;
  }

  /** The data that another client wrote to the znode, if any. */
  get written(): Buffer | undefined {
    return this.#written;
  }

  /**
   * Creates the znode and resolves after the first check of its position. On failure, the caller must call `leave`.
   *
   * @throws RecipeError `session_over`, `stopped`, `aborted`, `deadline_exceeded` or `lost`
   * @throws ClientError if the server rejects a request
   */
  async enter(signal?: AbortSignal): Promise<void> {
    invariant(this.#state === 'idle', 'enter() can only be called once');
    this.#state = 'waiting';
    this.#unsubscribe = this.#client.onSession((change) => this.#sessionChanged(change));
    const wanted = toAbortSignal({ signal }, this.#ended.signal);
    await this.#raceWithAbort(wanted, this.#enter(wanted));
  }

  /**
   * Resolves once the contender is granted. On failure, the caller must call `leave`.
   *
   * @throws the same errors as `enter`
   */
  async turn(signal?: AbortSignal): Promise<void> {
    if (this.#state === 'granted') return;
    const wanted = toAbortSignal({ signal }, this.#ended.signal);
    const granted = deferred();
    const unsubscribe = this.#hub.subscribe((event) => {
      if (event.kind === 'granted') granted.resolve();
    });
    await this.#raceWithAbort(wanted, granted.promise).finally(unsubscribe);
  }

  /**
   * Enters and waits to be granted. On failure it leaves, which takes at most two seconds. With `timeoutMs: 0` it
   * checks its position once, bounded by the session timeout.
   *
   * @throws the same errors as `enter`
   */
  async take({ signal, timeoutMs }: WaitOptions): Promise<void> {
    const limitMs = timeoutMs === 0 ? this.#client.sessionTimeoutMs : timeoutMs;
    const wanted = toAbortSignal({ signal, timeoutMs: limitMs });
    try {
      await this.enter(wanted);
      if (timeoutMs === 0 && this.state === 'waiting') throw recipeError('deadline_exceeded', this.#options.path);
      await this.turn(wanted);
    } catch (error) {
      // Do not let a cleanup error hide the original one.
      await this.leave().catch(() => undefined);
      throw error;
    }
  }

  /** Checks the position again, after a change that may affect it. */
  recheck(): void {
    if (this.#isOver || this.#czxid === 0) return;
    if (this.#checking === 'idle') this.#checkUntilStable(this.#ended.signal).catch((error) => this.#failed(error));
    else this.#checking = 'rerun';
  }

  /**
   * Deletes the znode, which unblocks the next contender. Takes at most two seconds. While disconnected it returns at
   * once, and the znode is deleted on reconnect or session expiry. Idempotent.
   */
  async leave(): Promise<void> {
    if (!this.#isOver) this.#end('left', 'stopped');
    await this.#withdraw();
  }

  get #isOver(): boolean {
    return this.#state === 'lost' || this.#state === 'left';
  }

  async #raceWithAbort(wanted: AbortSignal, work: Promise<void>): Promise<void> {
    try {
      await raceWithAbort(wanted, this.#options.path, work);
    } catch (error) {
      // The server's error is more useful than `lost`.
      throw this.#loss?.cause ?? error;
    }
  }

  async #enter(wanted: AbortSignal): Promise<void> {
    try {
      await this.#retrying(() => this.#own.create(wanted), wanted);
      await this.#checkUntilStable(wanted);
    } catch (error) {
      if (!wanted.aborted) this.#failed(error);
      throw error;
    }
  }

  async #checkUntilStable(wanted: AbortSignal): Promise<void> {
    try {
      do {
        this.#checking = 'running';
        await this.#retrying(() => this.#checkOnce(), wanted);
      } while (this.#checking === ('rerun' as string) && !this.#isOver);
    } finally {
      this.#checking = 'idle';
    }
  }

  async #checkOnce(): Promise<void> {
    // Pipeline both reads: the first check determines the latency of an uncontended lock.
    const isFirst = this.#czxid === 0;
    const listed = listContenders(this.#client, this.#options.path);
    const [contenders] = await Promise.all([listed, isFirst ? this.#watchOwn() : undefined]);
    if (this.#isOver) return;
    const own = contenders.indexOf(this.#own.name as string);
    if (own === -1) return this.#lose('removed');
    if (this.#state === 'granted') return;
    const first = this.#findAhead(contenders, own);
    if (first === undefined) return this.#grant();
    if (this.#options.follows === 'line') await this.#watchParent();
    else await this.#watchPredecessor(`${this.#options.path}/${first}`);
    if (this.#isOver) await this.#unwatch();
  }

  #findAhead(contenders: readonly string[], own: number): string | undefined {
    const { ahead } = this.#options;
    return ahead === undefined ? contenders[own - 1] : ahead(contenders, own);
  }

  async #watchOwn(): Promise<void> {
    const own = await this.#client
      .getData(this.path as string, { watch: this.#ownChanged })
      .catch(ignoreCodes('no_node'));
    if (own === undefined) return this.#lose('removed');
    this.#czxid = own.stat.czxid;
    if (own.stat.version > 0) this.#emitWritten(Buffer.from(own.data ?? ''));
  }

  #emitWritten(data: Buffer): void {
    this.#written = data;
    if (!this.#isOver) this.#hub.emit({ kind: 'written', data });
  }

  async #watchPredecessor(watched: string): Promise<void> {
    if (watched === this.#watched) return;
    await this.#unwatch();
    const found = await this.#client.getData(watched, { watch: this.#changed }).catch(ignoreCodes('no_node'));
    // If the blocking contender was deleted after the listing, check again.
    if (found === undefined) this.#checking = 'rerun';
    else this.#watched = watched;
  }

  async #watchParent(): Promise<void> {
    const { path } = this.#options;
    if (this.#watched === path) return;
    const contenders = await listContenders(this.#client, path, { watch: this.#changed });
    this.#watched = path;
    // The children may have changed between the unwatched read and this one.
    if (this.#findAhead(contenders, contenders.indexOf(this.#own.name as string)) === undefined)
      this.#checking = 'rerun';
  }

  readonly #ownChanged = ({ type }: WatchedEvent): void => {
    if (this.#isOver) return;
    if (type === 'deleted') return this.#removed();
    this.#retrying(() => this.#watchOwn()).catch((error) => this.#failed(error));
  };

  /** Session expiry deletes the znode, and the delete event arrives before the expiry is reported. */
  #removed(): void {
    // A waiter holds nothing, so it can afford a round trip to find the cause.
    if (this.#state === 'waiting') return this.recheck();
    this.#lose(this.#safetyLeftMs() <= 0 ? 'session_suspended' : 'removed');
  }

  readonly #changed = (): void => {
    this.#watched = undefined;
    this.recheck();
  };

  #grant(): void {
    if (this.#client.state !== 'connected') return;
    // The process stalled since the request was sent. The session may have expired, so read again.
    if (this.#safetyLeftMs() <= 0) {
      this.#checking = 'rerun';
      return;
    }
    this.#state = 'granted';
    this.#scheduleSafetyCheck();
    this.#hub.emit({ kind: 'granted' });
    // The watch on the predecessor is obsolete. If removing it fails, it only causes a spurious event.
    this.#unwatch().catch(() => undefined);
  }

  #sessionChanged({ to }: SessionChange): void {
    switch (to) {
      case 'suspended':
        return this.#scheduleSafetyCheck();
      case 'connected':
        return this.recheck();
      case 'expired':
      case 'closed':
      case 'auth_failed':
        return this.#lose('session_over');
    }
  }

  /** Marks the contender as lost at the safety deadline. Reschedules itself when the deadline has advanced. */
  #scheduleSafetyCheck(): void {
    clearTimeout(this.#safetyTimer);
    if (this.#state !== 'granted') return;
    const leftMs = this.#safetyLeftMs();
    // `setImmediate` lets the client first read any responses that arrived during a stall.
    if (leftMs > 0) this.#safetyTimer = setTimeout(() => setImmediate(() => this.#scheduleSafetyCheck()), leftMs);
    else this.#lose('session_suspended');
  }

  #safetyLeftMs(): number {
    const sixthMs = this.#client.sessionTimeoutMs / 6;
    const { clock = monotonicClock, safetyMs = sixthMs } = this.#options;
    const marginMs = this.#client.state === 'connected' ? Math.min(safetyMs, sixthMs) : safetyMs;
    return this.#client.sessionDeadline - marginMs - clock.now();
  }

  #failed(error: unknown): void {
    if (error instanceof RecipeError) this.#lose('session_over');
    else this.#lose('refused', error);
  }

  #lose(reason: LossReason, cause?: unknown): void {
    if (this.#isOver) return;
    this.#state = 'lost';
    this.#loss = { kind: 'lost', reason, ...(cause !== undefined && { cause }) };
    this.#hub.emit(this.#loss);
    this.#end('lost', reason === 'session_over' ? reason : 'lost');
    // The session may still be alive, so delete the abandoned znode.
    this.#withdraw().catch(() => undefined);
  }

  #end(state: 'lost' | 'left', why: Parameters<typeof recipeError>[0]): void {
    this.#state = state;
    this.#ended.abort(recipeError(why, this.#options.path));
    clearTimeout(this.#safetyTimer);
    this.#unsubscribe();
    this.#hub.end();
  }

  #withdraw(): Promise<void> {
    this.#withdrawing ??= this.#cleanUp();
    return this.#withdrawing;
  }

  async #cleanUp(): Promise<void> {
    if (!this.#own.wasTried) return;
    // Deleting the znode also consumes the watch on it.
    await retryCleanup(this.#client, this.#options.path, () => Promise.all([this.#own.delete(), this.#unwatch()]));
  }

  async #unwatch(): Promise<void> {
    const watched = this.#watched;
    this.#watched = undefined;
    if (watched !== undefined) await disarm(this.#client, watched, this.#changed);
  }

  #retrying<T>(step: () => Promise<T>, stopped: AbortSignal = this.#ended.signal): Promise<T> {
    return retrying({ client: this.#client, path: this.#options.path, stopped }, step);
  }
}
