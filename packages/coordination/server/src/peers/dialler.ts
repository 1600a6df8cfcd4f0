import { type Backoff, backoffMs } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { MemberId } from '@reeve/zab';
import { PeerCall } from './peer-call.ts';
import type { PeerContext } from './peer-context.ts';
import type { PeerAddress } from './peer-transport.ts';
import type { AuthenticatedPeer, Failure } from './run-handshake.ts';

/** Retry quickly: the leader was just elected, and a whole election takes less than a second. */
const retry: Backoff = { baseMs: 20, factor: 1.2, ceilingMs: 50, jitter: 0.2 };

/** Connects to the elected leader, retrying until it succeeds or the leader changes. */
export class Dialler {
  readonly #context: PeerContext;
  /** Called for each attempt, because a member's address can change. */
  readonly #findAddress: (member: MemberId) => PeerAddress | undefined;
  readonly #onConnected: (peer: AuthenticatedPeer) => void;
  #leader: MemberId | undefined;
  #call: PeerCall | undefined;
  #retry: NodeJS.Timeout | undefined;
  #failures = 0;

  constructor(
    context: PeerContext,
    findAddress: (member: MemberId) => PeerAddress | undefined,
    onConnected: (peer: AuthenticatedPeer) => void,
  ) {
    this.#context = context;
    this.#findAddress = findAddress;
    this.#onConnected = onConnected;
  }

  /** Starts connecting to a leader, or stops if it is undefined. */
  dial(leader: MemberId | undefined): void {
    if (leader !== undefined && leader === this.#leader) return;
    this.stop();
    this.#leader = leader;
    this.#failures = 0;
    if (leader !== undefined) this.#connect(leader);
  }

  stop(): void {
    this.#leader = undefined;
    clearTimeout(this.#retry);
    this.#call?.cancel();
    this.#call = undefined;
  }

  #connect(member: MemberId): void {
    const address = this.#findAddress(member);
    if (address === undefined) return this.#scheduleRetry(member);
    this.#call = new PeerCall(
      this.#context,
      { member, address, purpose: 'peer', failures: this.#failures },
      {
        known: (peer) => {
          this.#call = undefined;
          this.#leader = undefined;
          this.#onConnected(peer);
        },
        failed: (failure) => this.#failed(member, failure),
      },
    );
  }

  #failed(member: MemberId, { kind, reason }: Failure): void {
    const facts = { leader: member, ...this.#findAddress(member), reason };
    if (kind === 'lost') this.#context.logger.debug(facts, 'cannot reach the leader; retrying');
    else
      this.#context.throttledLog.warn(
        { event: 'leader_handshake_failed', ...facts },
        'cannot connect to the leader; retrying',
      );
    this.#scheduleRetry(member);
  }

  #scheduleRetry(member: MemberId): void {
    this.#call = undefined;
    this.#failures += 1;
    this.#retry = setTimeout(() => this.#connect(member), backoffMs(retry, this.#failures, Math.random));
  }
}
