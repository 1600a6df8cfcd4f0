import {
  type Backoff,
  backoffMs,
  codeOf,
  type Logger,
  messageOf,
  type Random,
  SingleFlight,
  tryParseJson,
} from '@reeve/base';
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

/** Serializes handovers: `work` starts once earlier ones have finished. */
export type RunExclusive = (work: () => Promise<void>) => Promise<void>;

export interface LeaderRebalancerOptions {
  readonly client: Client;
  readonly layout: Layout;
  readonly namespace: string;
  /** Returns the current tie-break between masters of equal rank. */
  readonly equals: () => ElectionView['equals'];
  readonly settledMs: number;
  /** Returns the election that the master currently takes part in. */
  readonly election: () => LeaderElection | undefined;
  /** Milliseconds since the epoch, on the coordinators' clock where known. */
  readonly now: () => number;
  readonly runExclusive: RunExclusive;
  /** Rejoins the election at the back. */
  readonly stepBack: (election: LeaderElection) => void;
  readonly logger: Logger;
  readonly random: Random;
}

/** Maximum time that the next handover waits for this one. */
const HAND_OVER_MS_MAX = 5_000;
const retryBackoff: Backoff = { baseMs: 100, factor: 2, ceilingMs: 10_000, jitter: 0.5 };

/** Rejoins the election at the back when a preferred master is queued behind this one. */
export class LeaderRebalancer {
  readonly #options: LeaderRebalancerOptions;
  readonly #checks = new SingleFlight(async () => {
    if (this.#isStopped) return;
    clearTimeout(this.#timer);
    await this.#rebalance();
    this.#failures = 0;
  });
  #failures = 0;
  /** When the last master that it has reported joined. */
  #reportedSince = 0;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(options: LeaderRebalancerOptions) {
    this.#options = options;
  }

  /** Checks the candidate order after a change to the candidates or the tie-break. */
  check(): void {
    // The caller that started the run handles its failure, so that it is counted once.
    const isJoining = this.#checks.isRunning;
    const run = this.#checks.run();
    if (!isJoining) run.catch((error: unknown) => this.#failed(error));
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  /** Not urgent: a badly ordered election still has a primary. */
  #failed(error: unknown): void {
    this.#failures += 1;
    this.#options.logger.debug({ reason: messageOf(error) }, 'cannot read the election candidates; retrying');
    this.#checkIn(backoffMs(retryBackoff, this.#failures, this.#options.random));
  }

  #checkIn(waitMs: number): void {
    if (this.#isStopped) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.check(), waitMs);
  }

  async #rebalance(): Promise<void> {
    const election = this.#options.election();
    if (election === undefined) return;
    const step = await this.#nextStep(election);
    if (step.kind === 'stay') {
      if (step.again !== undefined) this.#checkIn(Math.max(1, step.again - this.#options.now()));
      return;
    }
    if (election.state === 'leading') await this.#options.runExclusive(() => this.#handOver(election));
    else if (election === this.#options.election()) this.#options.stepBack(election);
  }

  async #nextStep(election: LeaderElection): Promise<ElectionStep> {
    const { client, namespace, equals, settledMs, now } = this.#options;
    if (election.state !== 'standing' && election.state !== 'leading') return { kind: 'stay' };
    const line = await election.candidates();
    // An abandoned candidate znode may linger, so use the last match.
    const own = line.findLastIndex(({ sessionId }) => sessionId === client.sessionId);
    const candidates = line.map((candidate) => this.#toCandidate(candidate));
    return nextElectionStep({ line: candidates, own, namespace, equals: equals(), now: now(), settledMs });
  }

  /** A master whose record cannot be read, such as one with another protocol number, gets no rank. */
  #toCandidate({ data, since }: Participant): ElectionCandidate {
    try {
      const { masterId, rank } = decodePrimary(data);
      return { masterId, since, ...(rank !== undefined && { rank }) };
    } catch (error) {
      if (since > this.#reportedSince)
        this.#options.logger.error(
          { event: 'master_incompatible', host: Object(tryParseJson(data)).host, reason: messageOf(error) },
          'an incompatible master stands for election; stop it',
        );
      this.#reportedSince = Math.max(since, this.#reportedSince);
      return { masterId: '', since };
    }
  }

  async #handOver(election: LeaderElection): Promise<void> {
    const { client, layout, logger, stepBack } = this.#options;
    // The situation may have changed while this handover was queued.
    if (election !== this.#options.election() || (await this.#nextStep(election)).kind === 'stay') return;
    let taken = () => {};
    const isTaken = new Promise<void>((resolve) => {
      taken = resolve;
    });
    await client.getData(layout.primary, { watch: taken });
    if (election !== this.#options.election()) return;
    logger.info({ event: 'primary_hands_over' }, 'handing over to a preferred master');
    stepBack(election);
    await Promise.race([isTaken, sleep(HAND_OVER_MS_MAX, { ref: false })]);
    await client.unwatch(layout.primary, taken).catch((error: unknown) => {
      logger.debug({ code: codeOf(error) }, 'cannot remove a watch');
    });
  }
}
