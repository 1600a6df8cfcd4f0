import { codeOf } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { type Client, monotonicClock } from '@reeve/client';
import { CliError, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import type { Lease, LossReason, Participant, WaitOptions } from '@reeve/recipes';
import { describeParticipant } from '../../output/participants.ts';
import { type GatedExit, runGated } from '../../processes/gated-command.ts';
import { withClientUntilStopped } from '../../processes/until-stopped.ts';
import type { RawLockOptions } from './lock-options.ts';

/** Default of `--grace`. */
const GRACE_MS = 10_000;
/** On a terminal, print the current holder after waiting this long. */
const NOTICE_AFTER_MS = 1_000;

/** A lock or lease, and the command to run while holding it. */
export interface LockedCommand {
  /** The name used in messages, such as `lock "backup"`. */
  readonly what: string;
  readonly raw: RawLockOptions;
  readonly line: readonly string[];
  /** Creates the recipe on a new client. */
  readonly on: (client: Client, safetyMs: number) => Acquirable;
}

/** A lock or semaphore. */
interface Acquirable {
  acquire(options: WaitOptions): Promise<Lease>;
  participants(): Promise<readonly Participant[]>;
}

export const LOSS_MESSAGES: Readonly<Record<LossReason, string>> = {
  session_over: 'the session expired',
  session_suspended: 'the coordinator was unreachable for too long',
  removed: 'its znode was deleted',
  refused: 'the coordinator denied access to its znode',
};

/** Client options for the session that holds the lock. */
export function toSessionOptions({ sessionTimeout }: RawLockOptions): { readonly sessionTimeoutMs?: number } {
  return sessionTimeout === undefined ? {} : { sessionTimeoutMs: sessionTimeout };
}

/** The safety margin: a disconnected holder gives up this long before its session can expire, to stop the command. */
export function safetyMarginMs({ sessionTimeoutMs }: Client): number {
  return sessionTimeoutMs / 4;
}

/** The grace period after a loss. It ends a twelfth of the session timeout before the session can expire. */
export function graceAfterLossMs({ sessionDeadline, sessionTimeoutMs }: Client): number {
  const leftMs = sessionDeadline - sessionTimeoutMs / 12 - monotonicClock.now();
  return Math.max(0, Math.min(sessionTimeoutMs / 6, leftMs));
}

/** The grace period for a normal stop. */
export function gracePeriodMs({ grace = GRACE_MS }: RawLockOptions): number {
  return grace;
}

/** Acquires a lock or lease, runs the command, and releases it. Returns the exit code. */
export async function runLocked(context: Context, locked: LockedCommand): Promise<ExitCode> {
  const { raw } = locked;
  if (raw.try === true && raw.timeout !== undefined) throw usageError('--try cannot be combined with --timeout');
  const timeoutMs = raw.try === true ? 0 : raw.timeout;
  const giveUpAt = timeoutMs === undefined ? undefined : monotonicClock.now() + timeoutMs;
  for (;;) {
    const leftMs = giveUpAt === undefined ? undefined : Math.max(0, giveUpAt - monotonicClock.now());
    const hold = (client: Client) => holdOnce(context, client, { ...locked, leftMs });
    const end = await withClientUntilStopped(context, hold, toSessionOptions(raw));
    if (end !== 'again') return end;
    context.output.note(`Lost the position in the wait queue for ${locked.what}; waiting again.`);
  }
}

interface Attempt extends LockedCommand {
  readonly leftMs: number | undefined;
}

async function holdOnce(context: Context, client: Client, attempt: Attempt): Promise<ExitCode | 'again'> {
  const { stop } = context;
  const recipe = attempt.on(client, safetyMarginMs(client));
  let lease: Lease;
  try {
    lease = await acquireWithNotice(context, attempt, recipe);
  } catch (error) {
    if (stop.aborted) return EXIT_CODES.interrupted;
    if (codeOf(error) === 'session_over' || codeOf(error) === 'lost') return 'again';
    if (codeOf(error) !== 'deadline_exceeded') throw error;
    if (attempt.raw.quiet === true) return EXIT_CODES.timedOut;
    throw await notObtained(attempt, recipe);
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
  const end = await runGated({
    line,
    env: { REEVE_FENCE: String(lease.fence) },
    lost: lease.signal,
    ...(raw.revocable === true && { asked: asked.signal }),
    stop,
    graceMs: gracePeriodMs(raw),
    lostGraceMs: () => graceAfterLossMs(client),
  });
  return toExitCode(end, () => lostError(what, reason));
}

function toExitCode({ by, exitCode }: GatedExit, lost: () => CliError): ExitCode {
  if (by === 'loss') throw lost();
  return by === 'stop' ? EXIT_CODES.interrupted : exitCode;
}

function lostError(what: string, reason: LossReason): CliError {
  const advice = 'Check for partial work before running the command again.';
  return new CliError({ code: 'lost', advice }, `Lost ${what} and stopped the command: ${LOSS_MESSAGES[reason]}`);
}

/** Acquires the lease. On a terminal, prints the current holder if that takes a while. */
async function acquireWithNotice({ output, stop }: Context, attempt: Attempt, recipe: Acquirable): Promise<Lease> {
  const timer = setTimeout(async () => {
    if (process.stderr.isTTY !== true) return;
    const [first] = await recipe.participants().catch(() => []);
    if (first !== undefined) output.note(`Waiting for ${attempt.what}, held by ${describeParticipant(first)}`);
  }, NOTICE_AFTER_MS);
  try {
    return await recipe.acquire({ signal: stop, timeoutMs: attempt.leftMs });
  } finally {
    clearTimeout(timer);
  }
}

async function notObtained({ what, raw }: Attempt, recipe: Acquirable): Promise<CliError> {
  const [first] = await recipe.participants().catch(() => []);
  const who = first === undefined ? '' : `: held by ${describeParticipant(first)}`;
  const failure = raw.try === true ? 'Cannot acquire' : 'Timed out waiting for';
  return new CliError({ code: 'not_obtained' }, `${failure} ${what}${who}`);
}
