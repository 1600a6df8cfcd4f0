import { randomUUID } from 'node:crypto';
import { ignoreCodes, invariant } from '@reeve/base';
import { type Coordination, type ReadResult, readMany } from '@reeve/client';
import { deleteIfExists, retryCleanup, waitForCleanup } from '../recipe/cleanup.ts';
import { createUnder } from '../recipe/ensure-path.ts';
import { RecipeError, requireKnownOptions } from '../recipe/recipe-error.ts';
import { retrying, retryOrAbort } from '../recipe/retrying.ts';
import { raceWithAbort, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { untilPresence } from './until-presence.ts';

const READY = 'ready';

/** `entering`: waiting for enough members to arrive. `leaving`: waiting for the other members to leave. */
export type DoubleBarrierState = 'outside' | 'entering' | 'inside' | 'leaving';

/** Options of `DoubleBarrier`. */
export interface DoubleBarrierOptions {
  /** The parent znode of the members. Created if missing. */
  readonly path: string;
  /** The number of members needed to open the barrier. More can enter once it is open. */
  readonly members: number;
  /** The data of this member's znode. */
  readonly data?: Uint8Array;
}

/**
 * Lets a group start and finish a computation together. `enter` waits until enough members have arrived, and `leave`
 * waits until all have left. A dead member counts as having left once its session expires.
 *
 * Compatible with Curator's `DistributedDoubleBarrier`: one ephemeral znode per member, plus a `ready` znode.
 *
 * @example
 * const race = new DoubleBarrier(client, { path: '/race', members: 3 });
 * await race.enter({ timeoutMs: 60_000 });
 * await run();
 * await race.leave();
 */
export class DoubleBarrier {
  readonly #client: Coordination;
  readonly #options: DoubleBarrierOptions;
  readonly #ready: string;
  #state: DoubleBarrierState = 'outside';
  #own = '';
  /** Identifies the current round: the creation zxid of its `ready` znode. */
  #round: number | undefined;

  constructor(client: Coordination, options: DoubleBarrierOptions) {
    requireKnownOptions(options, 'DoubleBarrier', { path: true, members: true, data: true });
    invariant(Number.isInteger(options.members) && options.members > 0, 'members must be a positive integer');
    this.#client = client;
    this.#options = options;
    this.#ready = `${options.path}/${READY}`;
  }

  get state(): DoubleBarrierState {
    return this.#state;
  }

  get path(): string {
    return this.#options.path;
  }

  /**
   * Enters the barrier and waits for enough members. On failure, this member is outside again.
   *
   * @throws RecipeError `session_over`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async enter(options: WaitOptions = {}): Promise<void> {
    invariant(this.#state === 'outside', 'enter() requires the state outside');
    this.#state = 'entering';
    const own = `${this.path}/${randomUUID()}`;
    this.#own = own;
    const wanted = toAbortSignal(options);
    const created = retrying({ client: this.#client, path: this.path, stopped: wanted }, () => this.#create());
    try {
      await raceWithAbort(wanted, this.path, created);
      await this.#retrying(wanted, () => this.#countMembers());
      const stat = await untilPresence(this.#client, { path: this.#ready, is: 'there' }, wanted);
      this.#round = stat?.czxid;
      this.#state = 'inside';
    } catch (error) {
      // Wait for a create in flight first: a delete that overtook it would leave the znode behind.
      const settled = created.catch(() => undefined);
      await waitForCleanup(
        this.#client,
        settled.then(() => this.#deleteMember(own)),
      );
      this.#state = 'outside';
      throw error;
    }
  }

  /**
   * Leaves the barrier and waits until the other members have left or died. This member leaves even if the wait fails.
   *
   * @throws RecipeError `session_over`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async leave(options: WaitOptions = {}): Promise<void> {
    invariant(this.#state === 'inside', 'leave() requires the state inside');
    this.#state = 'leaving';
    const wanted = toAbortSignal(options);
    try {
      const inside = await this.#retrying(wanted, () => this.#members());
      await this.#deleteMember(this.#own);
      await this.#untilGone(new Set(inside), wanted);
      await this.#retrying(wanted, () => this.#endRound());
    } catch (error) {
      await this.#deleteMember(this.#own);
      await retryCleanup(this.#client, this.path, () => this.#endRoundIfLast());
      throw error;
    } finally {
      this.#state = 'outside';
    }
  }

  /**
   * Leaves without waiting for other members. Takes at most two seconds, after which cleanup continues in the
   * background.
   */
  async stop(): Promise<void> {
    if (this.#state !== 'inside') return;
    try {
      await this.leave({ timeoutMs: 0 });
    } catch (error) {
      if (!(error instanceof RecipeError)) throw error;
    }
  }

  async #create(): Promise<void> {
    const { data = Buffer.alloc(0) } = this.#options;
    // The name is unique, so `node_exists` means that an earlier attempt succeeded.
    await createUnder(this.#client, this.#own, { data, mode: 'ephemeral' }).catch(ignoreCodes('node_exists'));
  }

  /** Creates `ready` if enough members are present. The last member to arrive sees all the others. */
  async #countMembers(): Promise<void> {
    await this.#endDeadRound(await this.#members());
    // List again after the cleanup, which may have deleted a `ready` that a member of the new round just created.
    const members = await this.#members();
    if (members.length < this.#options.members) return;
    await this.#client.create(this.#ready, null).catch(ignoreCodes('node_exists'));
  }

  async #members(): Promise<readonly string[]> {
    return (await this.#client.getChildren(this.path)).filter((name) => name !== READY);
  }

  /** Deletes a `ready` left by a round whose members all died: it is older than every current member. */
  async #endDeadRound(members: readonly string[]): Promise<void> {
    const ready = await this.#client.exists(this.#ready);
    if (ready === undefined) return;
    const reads = members.map((name) => ({ op: 'getData', path: `${this.path}/${name}` }) as const);
    const found = await readMany(this.#client, reads);
    const isOlder = (read: ReadResult) => read.ok && 'stat' in read && read.stat.czxid < ready.czxid;
    if (!found.some(isOlder)) await deleteIfExists(this.#client, this.#ready);
  }

  /** Takes the path as an argument because the delete may outlive this round while the client is disconnected. */
  #deleteMember(own: string): Promise<void> {
    return retryCleanup(this.#client, this.path, () => deleteIfExists(this.#client, own));
  }

  /**
   * Waits for the given members to leave, watching the last by name as Curator does. Later arrivals belong to the next
   * round.
   */
  async #untilGone(inside: ReadonlySet<string>, wanted: AbortSignal): Promise<void> {
    for (;;) {
      const members = await this.#retrying(wanted, () => this.#members());
      const last = members
        .filter((name) => inside.has(name))
        .sort()
        .at(-1);
      if (last === undefined) return;
      await untilPresence(this.#client, { path: `${this.path}/${last}`, is: 'gone' }, wanted);
    }
  }

  /** Deletes this round's `ready`, so that it does not admit the next round. */
  async #endRound(): Promise<void> {
    const stat = await this.#client.exists(this.#ready);
    if (stat !== undefined && stat.czxid === this.#round) await deleteIfExists(this.#client, this.#ready);
  }

  async #endRoundIfLast(): Promise<void> {
    if ((await this.#members()).length === 0) await this.#endRound();
  }

  #retrying<T>(stopped: AbortSignal, step: () => Promise<T>): Promise<T> {
    return retryOrAbort({ client: this.#client, path: this.path, stopped }, step);
  }
}
