import { type Backoff, backoffMs, codeOf, type Logger, messageOf, type Random } from '@reeve/base';
import { setTimeout, sleep } from '@reeve/base/timers';
import type { Client } from '@reeve/client';
import type { LeaderElection, Participant } from '@reeve/recipes';
import {
  decodePrimary,
  type ElectionCandidate,
  type ElectionStep,
  type ElectionView,
  type Layout,
  nextElectionStep,
} from '@reeve/tasks';

/** Has hand-overs happen one after the other: `work` begins when it is its turn. */
export type InTurn = (work: () => Promise<void>) => Promise<void>;

/** What a warden works with. */
export interface WardenParts {
  readonly client: Client;
  readonly layout: Layout;
  readonly namespace: string;
  /** Who goes first among masters of one rank, at this moment. */
  readonly equals: () => ElectionView['equals'];
  readonly settledMs: number;
  /** The election in which the master stands, as long as it does. */
  readonly election: () => LeaderElection | undefined;
  /** Milliseconds since the epoch, by the coordinators' clock as far as it is known. */
  readonly now: () => number;
  readonly inTurn: InTurn;
  /** Leaves its place, and stands again behind all others. */
  readonly stepBack: (election: LeaderElection) => void;
  readonly logger: Logger;
  readonly random: Random;
}

/** So long the next hand-over waits for the end of this one, at most. */
const HAND_OVER_MS_MAX = 5_000;
const retryBackoff: Backoff = { baseMs: 100, factor: 2, ceilingMs: 10_000, jitter: 0.5 };

/** Sees to it that one master lets pass in the line who is to lead before it. */
export class LeaderRebalancer {
  readonly #parts: WardenParts;
  #looking: 'no' | 'yes' | 'yes, and again' = 'no';
  #failures = 0;
  #timer: NodeJS.Timeout | undefined;
  #phase: 'running' | 'stopped' = 'running';

  constructor(parts: WardenParts) {
    this.#parts = parts;
  }

  /** The line may have changed, or what decides about its order. */
  look(): void {
    if (this.#phase === 'stopped') return;
    if (this.#looking !== 'no') {
      this.#looking = 'yes, and again';
      return;
    }
    this.#looking = 'yes';
    clearTimeout(this.#timer);
    this.#act().then(
      () => this.#looked(),
      (error: unknown) => this.#failed(error),
    );
  }

  stop(): void {
    this.#phase = 'stopped';
    clearTimeout(this.#timer);
  }

  #looked(): void {
    const again = this.#looking === 'yes, and again';
    this.#looking = 'no';
    this.#failures = 0;
    if (again) this.look();
  }

  /** Out of order, the line still has a primary: it can wait. */
  #failed(error: unknown): void {
    this.#looking = 'no';
    this.#failures += 1;
    this.#parts.logger.debug({ reason: messageOf(error) }, 'cannot see who else stands for primary; retrying');
    this.#lookIn(backoffMs(retryBackoff, this.#failures, this.#parts.random));
  }

  #lookIn(waitMs: number): void {
    if (this.#phase === 'stopped') return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.look(), waitMs);
  }

  async #act(): Promise<void> {
    const election = this.#parts.election();
    if (election === undefined) return;
    const step = await this.#stepOf(election);
    if (step.kind === 'stay') {
      if (step.again !== undefined) this.#lookIn(Math.max(1, step.again - this.#parts.now()));
      return;
    }
    if (election.state === 'leading') await this.#parts.inTurn(() => this.#handOver(election));
    else if (election === this.#parts.election()) this.#parts.stepBack(election);
  }

  async #stepOf(election: LeaderElection): Promise<ElectionStep> {
    const { client, namespace, equals, settledMs, now } = this.#parts;
    if (election.state !== 'standing' && election.state !== 'leading') return { kind: 'stay' };
    const line = await election.candidates();
    // A place that was left may still be there for a moment: the last one counts.
    const own = line.findLastIndex(({ sessionId }) => sessionId === client.sessionId);
    return nextElectionStep({ line: line.map(standing), own, namespace, equals: equals(), now: now(), settledMs });
  }

  async #handOver(election: LeaderElection): Promise<void> {
    const { client, layout, logger, stepBack } = this.#parts;
    // It may have waited long for its turn.
    if (election !== this.#parts.election() || (await this.#stepOf(election)).kind === 'stay') return;
    let taken = () => {};
    const isTaken = new Promise<void>((resolve) => {
      taken = resolve;
    });
    await client.getData(layout.primary, { watch: taken });
    if (election !== this.#parts.election()) return;
    logger.info({ event: 'primary_hands_over' }, 'another master is to lead; handing over to it');
    stepBack(election);
    await Promise.race([isTaken, sleep(HAND_OVER_MS_MAX, { ref: false })]);
    await client.unwatch(layout.primary, taken).catch((error: unknown) => {
      logger.debug({ code: codeOf(error) }, 'cannot take a watch back');
    });
  }
}

function standing({ data, since }: Participant): ElectionCandidate {
  try {
    const { masterId, rank } = decodePrimary(data);
    return { masterId, since, ...(rank !== undefined && { rank }) };
  } catch {
    // Written by another release: it is let be.
    return { masterId: '', since };
  }
}
