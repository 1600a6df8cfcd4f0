import { invariant } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { Contender, type ContenderEvent, type LossReason, type SafetyOptions } from '../contenders/contender.ts';
import { listParticipants, type Participant } from '../contenders/participants.ts';
import { requireKnownOptions } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
import { toAbortSignal } from '../recipe/waiting.ts';

/**
 * `standing`: waiting behind other candidates. `leading`: elected. `lost`: leadership or candidacy was lost. `stopped`:
 * `stop` was called. The last two states are terminal: create a new `LeaderElection` to run again.
 */
export type ElectionState = 'idle' | 'standing' | 'leading' | 'lost' | 'stopped';

/** The elected candidate. */
export interface Candidate {
  readonly path: string;
  /** The creation zxid of the candidate's znode. It increases with each leader, so it serves as a fencing token. */
  readonly czxid: number;
}

/** Events emitted by a `LeaderElection`. */
export type ElectionEvent =
  | { readonly kind: 'elected'; readonly candidate: Candidate }
  | { readonly kind: 'lost'; readonly reason: LossReason; readonly cause?: unknown };

/** Options of `LeaderElection`. */
export interface ElectionOptions extends SafetyOptions {
  /** The parent znode of the candidates. Created if missing. */
  readonly path: string;
  /** The data of this candidate's znode, typically its identity. */
  readonly data: Uint8Array;
  /** The name prefix of candidate znodes. Default: `candidate-`. Use `latch-` with Curator's `LeaderLatch`. */
  readonly name?: string;
}

/**
 * Leader election. Each candidate creates an ephemeral sequential znode, and the lowest sequence number leads. Each
 * candidate watches only its predecessor, which avoids the herd effect.
 *
 * @example
 * const election = new LeaderElection(client, { path: '/reeve/masters', data });
 * election.events.subscribe((event) => console.log(event.kind));
 * await election.start();
 */
export class LeaderElection {
  readonly events: RecipeEvents<ElectionEvent>;
  readonly #client: Coordination;
  readonly #path: string;
  readonly #contender: Contender;

  constructor(client: Coordination, options: ElectionOptions) {
    requireKnownOptions(options, 'LeaderElection', { path: true, data: true, name: true, safetyMs: true, clock: true });
    const { name = 'candidate-', ...rest } = options;
    this.#client = client;
    this.#path = options.path;
    this.#contender = new Contender(client, { ...rest, name });
    this.events = EventHub.map(this.#contender.events, (event) => this.#toElectionEvent(event));
  }

  /** The current state. Checks the session deadline, so a process that was paused too long sees `lost`. */
  get state(): ElectionState {
    return STATES[this.#contender.state];
  }

  /** This candidate, while it is the leader. */
  get candidate(): Candidate | undefined {
    if (this.state !== 'leading') return undefined;
    return { path: this.#contender.path as string, czxid: this.#contender.czxid };
  }

  /**
   * Joins the election. Resolves once the candidate is registered, without waiting to be elected.
   *
   * @throws RecipeError `session_over`, `stopped`, `lost`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async start(options: WaitOptions = {}): Promise<void> {
    invariant(this.state === 'idle', 'start() can only be called once');
    try {
      await this.#contender.enter(toAbortSignal(options));
    } catch (error) {
      // Do not let a cleanup error hide the original one.
      await this.#contender.leave().catch(() => undefined);
      throw error;
    }
  }

  /** Lists all candidates, leader first. */
  candidates(): Promise<readonly Participant[]> {
    return listParticipants(this.#client, { path: this.#path, holds: (_, at) => at === 0 });
  }

  /**
   * Leaves the election, so that the next candidate takes over immediately. Takes at most two seconds. While
   * disconnected it returns at once, and the znode is deleted on reconnect or session expiry. Idempotent.
   */
  stop(): Promise<void> {
    return this.#contender.leave();
  }

  #toElectionEvent(event: ContenderEvent): ElectionEvent | undefined {
    if (event.kind !== 'granted') return event.kind === 'lost' ? event : undefined;
    return { kind: 'elected', candidate: { path: this.#contender.path as string, czxid: this.#contender.czxid } };
  }
}

const STATES = { idle: 'idle', waiting: 'standing', granted: 'leading', lost: 'lost', left: 'stopped' } as const;
