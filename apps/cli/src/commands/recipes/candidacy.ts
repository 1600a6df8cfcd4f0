import { once } from 'node:events';
import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Client, ClientError, isFinal } from '@reeve/client';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import type { Candidate, LeaderElection, LossReason } from '@reeve/recipes';
import { type GatedExit, runGated } from '../../processes/gated-command.ts';
import { untilStopped } from '../../processes/until-stopped.ts';
import type { RawLockOptions } from './lock-options.ts';
import { graceAfterLossMs, gracePeriodMs, LOSS_MESSAGES, safetyMarginMs, toSessionOptions } from './run-locked.ts';

/** Delay before reconnecting to an unreachable coordinator. */
const RECONNECT_MS = 1_000;

/** An election and the command to run as its leader. */
export interface CandidacyOptions {
  readonly name: string;
  readonly path: string;
  readonly raw: RawLockOptions;
  readonly line: readonly string[];
}

/** Rejoins an election until the command exits by itself or this process is stopped. */
export class Candidacy {
  readonly #context: Context;
  readonly #options: CandidacyOptions;

  constructor(context: Context, options: CandidacyOptions) {
    this.#context = context;
    this.#options = options;
  }

  async run(): Promise<ExitCode> {
    const { stop } = this.#context;
    for (let sessions = 1; ; sessions += 1) {
      try {
        const end = await untilStopped(this.#context, (started) => this.#runSession(started));
        if (end !== 'again') return end;
      } catch (error) {
        // Only the first connection may fail. After that, keep retrying.
        if (sessions === 1 || codeOf(error) !== 'unreachable') throw error;
        await sleep(RECONNECT_MS, { signal: stop }).catch(() => undefined);
      }
      if (stop.aborted) return EXIT_CODES.interrupted;
    }
  }

  #runSession(started: () => void): Promise<ExitCode | 'again'> {
    const work = async (client: Client): Promise<ExitCode | 'again'> => {
      started();
      while (!isFinal(client.state)) {
        const end = await this.#campaign(client);
        if (end !== 'again') return end;
      }
      return 'again';
    };
    return withClient(this.#context, work, toSessionOptions(this.#options.raw));
  }

  async #campaign(client: Client): Promise<ExitCode | 'again'> {
    const { LeaderElection, selfDescription } = await import('@reeve/recipes');
    const { path } = this.#options;
    const election = new LeaderElection(client, { path, data: selfDescription(), safetyMs: safetyMarginMs(client) });
    const lost = new AbortController();
    election.events.subscribe((event) => {
      if (event.kind === 'lost') lost.abort(event.reason);
    });
    try {
      const candidate = await this.#waitUntilElected(election, lost.signal);
      if (this.#context.stop.aborted) return EXIT_CODES.interrupted;
      if (candidate === undefined) return 'again';
      return this.#nextStep(await this.#lead(client, candidate, lost.signal), lost.signal.reason);
    } finally {
      await election.stop();
    }
  }

  /** Resolves when elected, or with undefined if this process is stopping or its candidate znode is lost. */
  async #waitUntilElected(election: LeaderElection, lost: AbortSignal): Promise<Candidate | undefined> {
    const { stop } = this.#context;
    const over = AbortSignal.any([stop, lost]);
    const elected = new Promise<void>((resolve) => {
      election.events.subscribe((event) => {
        if (event.kind === 'elected') resolve();
      });
    });
    try {
      await election.start({ signal: over });
    } catch (error) {
      // A request that the coordinator rejected would be rejected again.
      const isRefused = error instanceof ClientError && !stop.aborted;
      if (!isRefused && (over.aborted || codeOf(error) === 'session_over')) return undefined;
      throw error;
    }
    if (!over.aborted) await Promise.race([elected, once(over, 'abort')]);
    return over.aborted ? undefined : election.candidate;
  }

  async #lead(client: Client, { czxid }: Candidate, lost: AbortSignal): Promise<GatedExit> {
    const { stop } = this.#context;
    const { line, raw } = this.#options;
    const env = { REEVE_FENCE: String(czxid) };
    const lostGraceMs = () => graceAfterLossMs(client);
    return runGated({ line, env, lost, stop, graceMs: gracePeriodMs(raw), lostGraceMs });
  }

  #nextStep({ by, exitCode }: GatedExit, reason: LossReason): ExitCode | 'again' {
    if (by !== 'loss') return by === 'stop' ? EXIT_CODES.interrupted : exitCode;
    const { name } = this.#options;
    this.#context.output.note(
      `Lost leadership of "${name}" and stopped the command: ${LOSS_MESSAGES[reason]}. Rejoining the election.`,
    );
    return 'again';
  }
}
