import { codeOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { type Client, monotonicClock } from '@reeve/client';
import type { Lease, LossReason, Participant, WaitOptions } from '@reeve/recipes';
import { CliError, usageError } from '../../cli-error.ts';
import { type Context, withClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { describeParticipant } from '../../output/participants.ts';
import { type HeldEnd, runHeld } from '../../processes/gated-command.ts';
import { untilStopped } from '../../processes/until-stopped.ts';
import type { RawHolding } from './lock-options.ts';

/** How long a command has to end unless the command line says something else, milliseconds. */
const GRACE_MS = 10_000;
/** A person at a terminal is told after so long what is waited for, milliseconds. */
const TELL_AFTER_MS = 1_000;

/** What is to be held, and what runs meanwhile. */
export interface Holding {
  /** How it is called in messages, such as `the lock "backup"`. */
  readonly what: string;
  readonly raw: RawHolding;
  readonly line: readonly string[];
  /** What waits for it, on a fresh client. */
  readonly on: (client: Client, safetyMs: number) => Obtainable;
}

/** Something that can be waited for and held. */
interface Obtainable {
  acquire(options: WaitOptions): Promise<Lease>;
  participants(): Promise<readonly Participant[]>;
}

/** What the losses mean, for people. */
export const LOSS_WORDS: Readonly<Record<LossReason, string>> = {
  session_over: 'the session is over',
  session_suspended: 'no coordinator answered for too long',
  removed: 'somebody has deleted its znode',
  refused: 'the coordinator refuses to show it any more',
};

/** The options of a client whose session is held on to. Out of touch, a quarter of the time-out is left to let go. */
export function sessionOf({ sessionTimeout }: RawHolding): { readonly sessionTimeoutMs?: number } {
  return sessionTimeout === undefined ? {} : { sessionTimeoutMs: sessionTimeout };
}

/** When a holder that runs a command lets go: early enough to end the command. */
export function safetyMsOf({ sessionTimeoutMs }: Client): number {
  return sessionTimeoutMs / 4;
}

/** How long a command may still run when what it holds is lost: a twelfth of the time-out before the session may end. */
export function lostGraceMsOf({ sessionDeadline, sessionTimeoutMs }: Client): number {
  const leftMs = sessionDeadline - sessionTimeoutMs / 12 - monotonicClock.now();
  return Math.max(0, Math.min(sessionTimeoutMs / 6, leftMs));
}

/** How long a command has to end when nothing hurries. */
export function graceMsOf({ grace = GRACE_MS }: RawHolding): number {
  return grace;
}

/** Waits for something, runs a command line while it is held, and gives it back. Says what to exit with. */
export async function runHolding(context: Context, holding: Holding): Promise<ExitCode> {
  const { raw } = holding;
  if (raw.try === true && raw.timeout !== undefined) throw usageError('--try does not wait: it takes no --timeout');
  const timeoutMs = raw.try === true ? 0 : raw.timeout;
  const giveUpAt = timeoutMs === undefined ? undefined : monotonicClock.now() + timeoutMs;
  for (;;) {
    const leftMs = giveUpAt === undefined ? undefined : Math.max(0, giveUpAt - monotonicClock.now());
    const end = await untilStopped(context, (started) =>
      withClient(context, (client) => holdOnce(context, client, { ...holding, leftMs, started }), sessionOf(raw)),
    );
    if (end !== 'again') return end;
    context.output.note(`the place in line for ${holding.what} was lost: stands in line again`);
  }
}

interface Attempt extends Holding {
  readonly leftMs: number | undefined;
  readonly started: () => void;
}

async function holdOnce(context: Context, client: Client, attempt: Attempt): Promise<ExitCode | 'again'> {
  attempt.started();
  const { stop } = context;
  const obtainable = attempt.on(client, safetyMsOf(client));
  let lease: Lease;
  try {
    lease = await telling(context, attempt, obtainable);
  } catch (error) {
    if (stop.aborted) return EXIT_CODES.interrupted;
    if (codeOf(error) === 'session_over' || codeOf(error) === 'lost') return 'again';
    if (codeOf(error) !== 'deadline_exceeded') throw error;
    if (attempt.raw.quiet === true) return EXIT_CODES.timedOut;
    throw await notObtained(attempt, obtainable);
  }
  try {
    return await runWith(context, client, { ...attempt, lease });
  } finally {
    await lease.release();
  }
}

async function runWith(
  { stop }: Context,
  client: Client,
  { lease, line, raw, what }: Attempt & { readonly lease: Lease },
): Promise<ExitCode> {
  let reason: LossReason = 'session_over';
  const asked = new AbortController();
  if (lease.revocation === 'asked') asked.abort();
  lease.events.subscribe((event) => {
    if (event.kind === 'lost') reason = event.reason;
    else asked.abort();
  });
  const end = await runHeld({
    line,
    env: { REEVE_FENCE: String(lease.fence) },
    lost: lease.signal,
    ...(raw.revocable === true && { asked: asked.signal }),
    stop,
    graceMs: graceMsOf(raw),
    lostGraceMs: () => lostGraceMsOf(client),
  });
  return exitCodeOf(end, () => lostError(what, reason));
}

function exitCodeOf({ by, exitCode }: HeldEnd, lost: () => CliError): ExitCode {
  if (by === 'loss') throw lost();
  return by === 'stop' ? EXIT_CODES.interrupted : exitCode;
}

function lostError(what: string, reason: LossReason): CliError {
  const advice = 'What it had begun may be half done: look, before it runs again.';
  const facts = { code: 'lost', exitCode: EXIT_CODES.lost, advice } as const;
  return new CliError(facts, `${what} was lost, and the command ended: ${LOSS_WORDS[reason]}`);
}

/** Tells a person at a terminal, after a while, what is waited for. */
async function telling({ output, stop }: Context, attempt: Attempt, obtainable: Obtainable): Promise<Lease> {
  const timer = setTimeout(async () => {
    if (process.stderr.isTTY !== true) return;
    const [first] = await obtainable.participants().catch(() => []);
    if (first !== undefined) output.note(`waiting for ${attempt.what}, held by ${describeParticipant(first)}`);
  }, TELL_AFTER_MS);
  try {
    return await obtainable.acquire({ signal: stop, timeoutMs: attempt.leftMs });
  } finally {
    clearTimeout(timer);
  }
}

async function notObtained({ what, raw }: Attempt, obtainable: Obtainable): Promise<CliError> {
  const [first] = await obtainable.participants().catch(() => []);
  const who = first === undefined ? '' : `: held by ${describeParticipant(first)}`;
  const when = raw.try === true ? 'is not free' : 'was not obtained in time';
  return new CliError({ code: 'not_obtained', exitCode: EXIT_CODES.timedOut }, `${what} ${when}${who}`);
}
