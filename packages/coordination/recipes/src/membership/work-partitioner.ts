import { codeOf, invariant } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import type { SafetyOptions } from '../contenders/contender.ts';
import { Mutex } from '../locks/mutex.ts';
import { recipeError, requireKnownOptions } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import { toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { evenSplit } from './even-split.ts';
import { GroupMember } from './group-member.ts';
import { GroupView } from './group-view.ts';
import { HeldShare, type Share, type ShareLoss } from './share.ts';

/** Maximum number of names. */
const NAMES_MAX = 10_000;
const HAND_OVER_MS = 30_000;
const SETTLE_MS = 200;
/** If membership keeps changing, rebalance anyway after this multiple of the settle time. */
const MAX_WAIT_FACTOR = 5;
/** Delay before retrying a name whose lock was lost or released, in milliseconds. */
const RETRY_MS = 500;

/**
 * `joining`: joining the group. `sharing`: acquiring or holding this member's names. `lost`: the session ended, or the
 * server rejected a request. `stopped`: `stop` was called. The last two states are terminal.
 */
export type PartitionerState = 'idle' | 'joining' | 'sharing' | 'lost' | 'stopped';

/** Events emitted by a `WorkPartitioner`. */
export type PartitionerEvent =
  /** This member now owns the name and can start working on it. */
  | { readonly kind: 'assigned'; readonly share: Share }
  /** The name is being reassigned. Finish the work and release the share. */
  | { readonly kind: 'revoked'; readonly share: Share }
  /** Another member may own the name now. After a disconnect, this is emitted before the session can expire. */
  | { readonly kind: 'share_lost'; readonly share: Share; readonly reason: ShareLoss }
  | { readonly kind: 'lost'; readonly cause: unknown };

/** Options of `WorkPartitioner`. */
export interface PartitionerOptions extends SafetyOptions {
  /** The partitioner's root znode. Created if missing. */
  readonly path: string;
  /** The name of this member. */
  readonly member: string;
  /** The names to distribute. Use the same list in all members. */
  readonly names: readonly string[];
  /** The data of the member's znode. Default: empty. */
  readonly data?: Uint8Array | undefined;
  /** How long membership must be stable before rebalancing, in milliseconds. Default: 200. */
  readonly settleMs?: number | undefined;
  /** Time to release a revoked share before it is lost, in milliseconds. Default: 30 s. */
  readonly handOverMs?: number | undefined;
}

/**
 * Distributes a set of names (partitions) evenly among the live members, and rebalances with few moves when a member
 * joins or leaves.
 *
 * Each member computes its own assignment and acquires a lock on each name. A name therefore never has two owners, even
 * while members disagree about the membership.
 *
 * @example
 * const partitioner = new WorkPartitioner(client, { path: '/shop/feeds', member: 'host-1', names: ['de', 'fr', 'it']
 * });
 * partitioner.events.subscribe((event) => {
 *   if (event.kind === 'assigned') begin(event.share);
 *   if (event.kind === 'revoked') finish(event.share).then(() => event.share.release());
 * });
 * await partitioner.start();
 */
export class WorkPartitioner {
  readonly events: RecipeEvents<PartitionerEvent>;
  readonly #client: Coordination;
  readonly #options: PartitionerOptions;
  readonly #hub: EventHub<PartitionerEvent>;
  readonly #member: GroupMember;
  readonly #view: GroupView;
  readonly #held = new Map<string, HeldShare>();
  /** Lock acquisitions in progress, by name. */
  readonly #acquiring = new Map<string, AbortController>();
  #names: readonly string[];
  #state: PartitionerState = 'idle';
  #rebalanceTimer: NodeJS.Timeout | undefined;
  #rebalanceDeadline = 0;

  constructor(client: Coordination, options: PartitionerOptions) {
    requireKnownOptions(options, 'WorkPartitioner', {
      path: true,
      member: true,
      names: true,
      data: true,
      settleMs: true,
      handOverMs: true,
      safetyMs: true,
      clock: true,
    });
    const { path, member, data = Buffer.alloc(0) } = options;
    this.#client = client;
    this.#options = options;
    this.#names = validateNames(options.names);
    this.#hub = new EventHub(path);
    this.events = this.#hub;
    this.#member = new GroupMember(client, { group: `${path}/members`, name: member, data });
    this.#view = new GroupView(client, { group: `${path}/members` });
    this.#view.events.subscribe((event) => {
      if (event.kind === 'lost') this.#lose(event.cause);
      else if (event.kind !== 'changed') this.#scheduleRebalance(options.settleMs ?? SETTLE_MS);
    });
    this.#member.events.subscribe((event) => {
      if (event.kind === 'lost') this.#lose(event.cause);
    });
  }

  get state(): PartitionerState {
    return this.#state;
  }

  /** This member's shares by name, including those revoked but not yet released. */
  get shares(): ReadonlyMap<string, Share> {
    return this.#held;
  }

  /** The sorted names of the live members. */
  get members(): readonly string[] {
    return [...this.#view.members.keys()].sort();
  }

  /**
   * Joins the group. Names arrive later as `assigned` events. If this fails, the partitioner is stopped.
   *
   * @throws RecipeError `name_taken`, `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async start(options: WaitOptions = {}): Promise<void> {
    invariant(this.#state === 'idle', 'start() can only be called once');
    this.#state = 'joining';
    const wait = { signal: toAbortSignal(options) };
    try {
      await this.#member.start(wait);
      await this.#view.start(wait);
    } catch (error) {
      await this.stop();
      throw error;
    }
    if ((this.#state as PartitionerState) !== 'joining') throw recipeError('stopped', this.#options.path);
    this.#state = 'sharing';
    this.#scheduleRebalance(this.#options.settleMs ?? SETTLE_MS);
  }

  /** Replaces the names and rebalances. Call it with the same list in all members. */
  replaceNames(names: readonly string[]): void {
    this.#names = validateNames(names);
    this.#scheduleRebalance(0);
  }

  /**
   * Leaves the group and releases all shares immediately, so finish the work on them first. Takes at most two seconds.
   * While disconnected it returns at once, and the names are freed on reconnect or session expiry. Idempotent.
   */
  async stop(): Promise<void> {
    if (this.#state === 'stopped' || this.#state === 'lost') return;
    this.#state = 'stopped';
    this.#hub.end();
    this.#cancelPending();
    const releases = [...this.#held.values()].map((share) => share.release());
    await Promise.all([...releases, this.#member.stop(), this.#view.stop()]);
  }

  /** Schedules a rebalance, debounced by `ms` with a maximum wait. */
  #scheduleRebalance(ms: number): void {
    if (this.#state !== 'sharing') return;
    const now = performance.now();
    if (this.#rebalanceTimer === undefined) this.#rebalanceDeadline = now + ms * MAX_WAIT_FACTOR;
    clearTimeout(this.#rebalanceTimer);
    this.#rebalanceTimer = setTimeout(
      () => this.#rebalance(),
      Math.max(0, Math.min(ms, this.#rebalanceDeadline - now)),
    );
  }

  #rebalance(): void {
    this.#rebalanceTimer = undefined;
    const { path, member, handOverMs = HAND_OVER_MS } = this.#options;
    // Skip a stale member list, or one that lacks this member. The next update triggers another rebalance.
    if (this.#state !== 'sharing' || this.#view.state !== 'ready' || !this.#view.members.has(member)) return;
    const own = new Set(evenSplit(this.#names, [...this.#view.members.keys()]).get(member));
    for (const [name, acquisition] of this.#acquiring)
      if (!own.has(name)) acquisition.abort(recipeError('stopped', path));
    for (const share of this.#held.values()) {
      if (own.has(share.name) || share.revoked.aborted) continue;
      share.revoke(handOverMs);
      this.#hub.emit({ kind: 'revoked', share });
    }
    for (const name of own) if (!this.#held.has(name) && !this.#acquiring.has(name)) this.#startAcquire(name);
  }

  #startAcquire(name: string): void {
    const acquisition = new AbortController();
    this.#acquiring.set(name, acquisition);
    this.#acquire(name, acquisition.signal).catch((error) => {
      this.#acquiring.delete(name);
      if (this.#state !== 'sharing') return;
      const code = codeOf(error);
      // Cancelled, or lost while disconnected. The next rebalance retries if the name is still assigned here.
      if (code === 'stopped' || code === 'lost') this.#scheduleRebalance(RETRY_MS);
      else this.#lose(error);
    });
  }

  async #acquire(name: string, signal: AbortSignal): Promise<void> {
    const { path, member, safetyMs, clock } = this.#options;
    const data = Buffer.from(member);
    const mutex = new Mutex(this.#client, { path: `${path}/shares/${nodeName(name)}`, data, safetyMs, clock });
    const lease = await mutex.acquire({ signal });
    this.#acquiring.delete(name);
    if (signal.aborted || this.#state !== 'sharing') return lease.release();
    const share = new HeldShare({
      name,
      lease,
      onLost: (lost, reason) => this.#lost(lost, reason),
      onReleased: (given) => this.#removeShare(given),
    });
    this.#held.set(name, share);
    this.#hub.emit({ kind: 'assigned', share });
  }

  #lost(share: HeldShare, reason: ShareLoss): void {
    this.#removeShare(share);
    this.#hub.emit({ kind: 'share_lost', share, reason });
  }

  #removeShare(share: HeldShare): void {
    this.#held.delete(share.name);
    // The name may have been assigned to this member again.
    this.#scheduleRebalance(RETRY_MS);
  }

  #cancelPending(): void {
    clearTimeout(this.#rebalanceTimer);
    for (const acquisition of this.#acquiring.values()) acquisition.abort(recipeError('stopped', this.#options.path));
  }

  #lose(cause: unknown): void {
    if (this.#state === 'stopped' || this.#state === 'lost') return;
    this.#state = 'lost';
    this.#cancelPending();
    for (const share of [...this.#held.values()]) share.lose('refused');
    this.#hub.emit({ kind: 'lost', cause });
    this.#hub.end();
    // The session may still be alive, so remove the member's znode and watches.
    for (const part of [this.#member, this.#view]) part.stop().catch(() => undefined);
  }
}

function validateNames(names: readonly string[]): readonly string[] {
  invariant(names.length <= NAMES_MAX, 'a partitioner supports at most 10,000 names');
  invariant(!names.includes(''), 'names must not be empty');
  return [...names];
}

/** Percent-encodes a name so that it is a valid znode name. */
function nodeName(name: string): string {
  const safe = encodeURIComponent(name);
  return safe === '.' || safe === '..' ? safe.replaceAll('.', '%2E') : safe;
}
