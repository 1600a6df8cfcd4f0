import { type Backoff, backoffMs } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import type { MemberId } from '@reeve/zab';
import { type Callee, PeerCall } from './peer-call.ts';
import type { PeerContext } from './peer-context.ts';
import type { Purpose } from './peer-handshake.ts';
import type { PeerAddress } from './peer-transport.ts';
import type { AuthenticatedPeer, Failure } from './run-handshake.ts';

const BACKOFFS: Readonly<Record<Purpose, Backoff>> = {
  /** Retry quickly: the leader was just elected, and a whole election takes less than a second. */
  peer: { baseMs: 20, factor: 1.2, ceilingMs: 50, jitter: 0.2 },
  /** It starts short because the member may be about to start. */
  election: { baseMs: 20, factor: 1.5, ceilingMs: 1_000, jitter: 0.2 },
};

export interface DiallerOptions {
  readonly purpose: Purpose;
  /** Called for each attempt, because a member's address can change. */
  readonly findAddress: (member: MemberId) => PeerAddress | undefined;
  readonly onConnected: (peer: AuthenticatedPeer) => void;
}

/** Connects to the leader's peer port or to a member's election port, retrying until it succeeds or the member changes. */
export class Dialler {
  readonly #context: PeerContext;
  readonly #options: DiallerOptions;
  #member: MemberId | undefined;
  #call: PeerCall | undefined;
  #retry: NodeJS.Timeout | undefined;
  #failures = 0;

  constructor(context: PeerContext, options: DiallerOptions) {
    this.#context = context;
    this.#options = options;
  }

  /** Starts connecting to a member, or stops if it is undefined. */
  dial(member: MemberId | undefined): void {
    if (member !== undefined && member === this.#member) return;
    this.stop();
    if (member !== undefined) this.#connect(member);
  }

  /** Connects again after the shortest backoff, because an established connection was lost. */
  redial(member: MemberId): void {
    this.stop();
    this.#scheduleRetry(member);
  }

  /** Skips the backoff, because the member is known to be up. */
  retryNow(): void {
    const member = this.#member;
    if (member === undefined || this.#call !== undefined) return;
    this.stop();
    this.#connect(member);
  }

  stop(): void {
    this.#member = undefined;
    this.#failures = 0;
    clearTimeout(this.#retry);
    this.#call?.cancel();
    this.#call = undefined;
  }

  #connect(member: MemberId): void {
    const { purpose, findAddress, onConnected } = this.#options;
    const address = findAddress(member);
    if (address === undefined) return this.#scheduleRetry(member);
    this.#member = member;
    const callee = { member, address, purpose, failures: this.#failures };
    this.#call = new PeerCall(this.#context, callee, {
      known: (peer) => {
        this.#call = undefined;
        this.#member = undefined;
        onConnected(peer);
      },
      failed: (failure) => {
        this.#log(callee, failure);
        this.#scheduleRetry(member);
      },
    });
  }

  #log({ member, address, purpose }: Callee, { kind, reason }: Failure): void {
    const { logger, throttledLog } = this.#context;
    const facts = { ...address, reason };
    if (kind === 'lost') logger.debug({ member, purpose, ...facts }, 'cannot reach a member; retrying');
    else if (purpose === 'peer')
      throttledLog.warn(
        { event: 'leader_handshake_failed', leader: member, ...facts },
        'cannot connect to the leader; retrying',
      );
    else
      throttledLog.warn({ event: 'member_handshake_failed', member, ...facts }, 'cannot connect to a member; retrying');
  }

  #scheduleRetry(member: MemberId): void {
    this.#member = member;
    this.#call = undefined;
    this.#failures += 1;
    const waitMs = backoffMs(BACKOFFS[this.#options.purpose], this.#failures, Math.random);
    this.#retry = setTimeout(() => this.#connect(member), waitMs);
  }
}
