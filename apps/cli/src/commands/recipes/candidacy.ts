import { once } from 'node:events';
import { codeOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Client, ClientError, isFinal } from '@reeve/client';
import type { Candidate, LeaderElection, LossReason } from '@reeve/recipes';
import { type Context, withClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { type HeldEnd, runHeld } from '../../processes/gated-command.ts';
import { untilStopped } from '../../processes/until-stopped.ts';
import type { RawHolding } from './lock-options.ts';
import { graceMsOf, LOSS_WORDS, lostGraceMsOf, safetyMsOf, sessionOf } from './run-locked.ts';

/** How long to wait before a coordinator that did not answer is asked again, milliseconds. */
const AGAIN_MS = 1_000;

/** What somebody stands for, and what runs when elected. */
export interface StandingOptions {
  readonly name: string;
  readonly path: string;
  readonly raw: RawHolding;
  readonly line: readonly string[];
}

/** One who stands, again and again, until the command ends by itself or we are to stop. */
export class Standing {
  readonly #context: Context;
  readonly #options: StandingOptions;

  constructor(context: Context, options: StandingOptions) {
    this.#context = context;
    this.#options = options;
  }

  async run(): Promise<ExitCode> {
    const { stop } = this.#context;
    for (let sessions = 1; ; sessions += 1) {
      try {
        const end = await untilStopped(this.#context, (started) => this.#inOneSession(started));
        if (end !== 'again') return end;
      } catch (error) {
        // Whoever has stood before goes on standing while no coordinator answers.
        if (sessions === 1 || codeOf(error) !== 'unreachable') throw error;
        await sleep(AGAIN_MS, { signal: stop }).catch(() => undefined);
      }
      if (stop.aborted) return EXIT_CODES.interrupted;
    }
  }

  #inOneSession(started: () => void): Promise<ExitCode | 'again'> {
    const work = async (client: Client): Promise<ExitCode | 'again'> => {
      started();
      while (!isFinal(client.state)) {
        const end = await this.#stand(client);
        if (end !== 'again') return end;
      }
      return 'again';
    };
    return withClient(this.#context, work, sessionOf(this.#options.raw));
  }

  async #stand(client: Client): Promise<ExitCode | 'again'> {
    const { LeaderElection, selfDescription } = await import('@reeve/recipes');
    const { path } = this.#options;
    const election = new LeaderElection(client, { path, data: selfDescription(), safetyMs: safetyMsOf(client) });
    const lost = new AbortController();
    election.events.subscribe((event) => {
      if (event.kind === 'lost') lost.abort(event.reason);
    });
    try {
      const candidate = await this.#elected(election, lost.signal);
      if (this.#context.stop.aborted) return EXIT_CODES.interrupted;
      if (candidate === undefined) return 'again';
      return this.#after(await this.#lead(client, candidate, lost.signal), lost.signal.reason);
    } finally {
      await election.stop();
    }
  }

  /** Resolves when elected; with nobody when that will not be, because we are to stop or the place in line is lost. */
  async #elected(election: LeaderElection, lost: AbortSignal): Promise<Candidate | undefined> {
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
      // What the coordinator refuses, it refuses again.
      const isRefused = error instanceof ClientError && !stop.aborted;
      if (!isRefused && (over.aborted || codeOf(error) === 'session_over')) return undefined;
      throw error;
    }
    if (!over.aborted) await Promise.race([elected, once(over, 'abort')]);
    return over.aborted ? undefined : election.candidate;
  }

  async #lead(client: Client, { czxid }: Candidate, lost: AbortSignal): Promise<HeldEnd> {
    const { stop } = this.#context;
    const { line, raw } = this.#options;
    const env = { REEVE_FENCE: String(czxid) };
    const lostGraceMs = () => lostGraceMsOf(client);
    return runHeld({ line, env, lost, stop, graceMs: graceMsOf(raw), lostGraceMs });
  }

  #after({ by, exitCode }: HeldEnd, reason: LossReason): ExitCode | 'again' {
    if (by !== 'loss') return by === 'stop' ? EXIT_CODES.interrupted : exitCode;
    const { name } = this.#options;
    this.#context.output.note(
      `no longer elected for "${name}", and the command ended: ${LOSS_WORDS[reason]}; stands again`,
    );
    return 'again';
  }
}
