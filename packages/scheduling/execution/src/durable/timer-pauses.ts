/* The pauses of a pass that a handler's plain timers extend. See ADR 94. */
import type { HandlerTimers } from './handler-timers.ts';
import type { Journal } from './journal.ts';
import type { Suspender } from './suspender.ts';

/** The members of `Replay` that these pauses use. */
export interface TimedPass {
  readonly timers: HandlerTimers;
  readonly suspender: Suspender;
  readonly journal: Pick<Journal, 'now'>;
  readonly pace: { pause(ms: number, signal: AbortSignal): Promise<void> };
  readonly isCancelled: boolean;
  readonly isHandingOver: boolean;
  pause(signal: AbortSignal): Promise<void>;
  stop(): void;
}

/** How often a pass checks the timers that it waits for. A replay restarts the others at the same interval. */
export const CHECK_EVERY_MS = 100;

/**
 * Gives the handler time to reach the call whose recorded outcome is next. That call may be behind a timer that has fired
 * in an earlier pass. Other timers do not fire meanwhile, so a call with a later outcome does not time out.
 */
export async function pauseForRepeatedTimers(pass: TimedPass, signal: AbortSignal): Promise<void> {
  const { pace, timers } = pass;
  do {
    while (!signal.aborted && timers.isRepeatPending) {
      // A draining worker must not wait, and must not deliver the later outcomes first.
      if (pass.isHandingOver) return pass.stop();
      timers.postponeOthers();
      await pace.pause(CHECK_EVERY_MS, signal);
    }
    if (!signal.aborted) await pass.pause(signal);
  } while (!signal.aborted && timers.isRepeatPending);
}

/** Waits for the timers that `isPending` selects. A draining worker leaves that to the next pass. */
export async function pauseWhile(pass: TimedPass, signal: AbortSignal, isPending: () => boolean): Promise<void> {
  while (!signal.aborted && isPending()) {
    if (pass.isHandingOver) return pass.stop();
    await pass.pace.pause(CHECK_EVERY_MS, signal);
  }
}

/** Waits for every timer, even one that may be the timeout of an open call. It is for a pass that would otherwise end. */
export async function pauseForAllTimers(pass: TimedPass, signal: AbortSignal): Promise<void> {
  const { pace, timers, suspender, journal } = pass;
  await pass.pause(signal);
  for (let awaitedAt = Number.NEGATIVE_INFINITY; !signal.aborted && !pass.isCancelled;) {
    const { isPending, firedAt } = timers;
    // A draining worker must not wait, and the caller must not conclude that the handler is stuck.
    if (pass.isHandingOver) return isPending ? pass.stop() : undefined;
    const leftMs = suspender.idleMs - (isPending ? 0 : Math.max(0, journal.now() - firedAt));
    if (leftMs <= 0 || (!isPending && firedAt === awaitedAt)) return;
    if (!isPending) awaitedAt = firedAt;
    await pace.pause(leftMs, signal);
  }
}
