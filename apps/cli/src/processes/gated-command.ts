import { once } from 'node:events';
import { runCommand } from './run-command.ts';

/** A command that may only run while a lock, lease or similar is held. */
export interface GatedCommand {
  readonly line: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The command's standard input. Inherited by default. */
  readonly input?: Uint8Array;
  /** Aborted when the lock is lost. */
  readonly lost: AbortSignal;
  /** Aborted when another client requests revocation. */
  readonly asked?: AbortSignal;
  /** Aborted on shutdown, with the signal name as the reason. */
  readonly stop: AbortSignal;
  /** The grace period on shutdown or revocation. */
  readonly graceMs: number;
  /** Returns the grace period after a loss: the time until another client could acquire the lock. */
  readonly lostGraceMs: () => number;
}

/** The exit code of the command, and what caused it to exit. */
export interface GatedExit {
  readonly by: 'itself' | 'loss' | 'stop' | 'request';
  readonly exitCode: number;
}

/**
 * Runs a command and stops it on loss, revocation or shutdown.
 *
 * @throws the errors of `runCommand`
 */
export async function runGated(held: GatedCommand): Promise<GatedExit> {
  const { lost, stop, asked, graceMs } = held;
  const running = await runCommand(held.line, held.env, held.input);
  const ended = new AbortController();
  const { signal } = ended;
  const fired = (what: AbortSignal) => (what.aborted ? Promise.resolve() : once(what, 'abort', { signal }));
  const by = await Promise.race([
    running.ended.then(() => 'itself' as const),
    fired(lost).then(() => 'loss' as const),
    fired(stop).then(() => 'stop' as const),
    ...(asked === undefined ? [] : [fired(asked).then(() => 'request' as const)]),
  ]);
  // Remove the other listeners.
  ended.abort();
  if (by === 'itself') return { by, exitCode: await running.ended };
  if (by === 'loss') return { by, exitCode: await running.end({ graceMs: held.lostGraceMs() }) };
  const end = running.end({ graceMs, signal: by === 'stop' ? (stop.reason as NodeJS.Signals) : 'SIGTERM' });
  // If the lock is lost during the grace period, shorten it: the command must not run without the lock.
  const hurry = () => void running.end({ graceMs: held.lostGraceMs() });
  if (lost.aborted) hurry();
  else lost.addEventListener('abort', hurry, { once: true });
  const exitCode = await end;
  lost.removeEventListener('abort', hurry);
  return { by, exitCode };
}
