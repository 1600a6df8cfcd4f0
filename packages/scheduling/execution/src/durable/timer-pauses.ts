/* The pauses of a replay that a handler's plain timers extend. See ADR 94. */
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

/** How often a replay restarts the other timers, while it waits for one that has fired before. */
export const POSTPONE_EVERY_MS = 100;

/**
 * Gives the handler time to reach a recorded call, which may be behind timers that have fired before the held outcomes. Other
 * timers do not fire meanwhile, so a call whose outcome is held back does not time out.
 */
export async function pauseForRepeatedTimers(pass: TimedPass, signal: AbortSignal): Promise<void> {
  const { pace, timers } = pass;
  do {
    while (!signal.aborted && timers.isRepeatPending) {
      // A draining worker must not wait, and must not deliver the later outcomes first.
      if (pass.isHandingOver) return pass.stop();
      timers.postponeOthers();
      await pace.pause(POSTPONE_EVERY_MS, signal);
    }
    if (!signal.aborted) await pass.pause(signal);
  } while (!signal.aborted && timers.isRepeatPending);
}

/** Waits for every timer, even one that may be the timeout of a held call. It is for a pass that would otherwise end. */
export async function pauseForAllTimers(pass: TimedPass, signal: AbortSignal): Promise<void> {
  const { pace, timers, suspender, journal } = pass;
  await pass.pause(signal);
  for (let awaitedAt = Number.NEGATIVE_INFINITY; !signal.aborted && !pass.isCancelled; ) {
    const { isPending, firedAt } = timers;
    // A draining worker must not wait, and the caller must not conclude that the handler is stuck.
    if (pass.isHandingOver) return isPending ? pass.stop() : undefined;
    const leftMs = suspender.idleMs - (isPending ? 0 : Math.max(0, journal.now() - firedAt));
    if (leftMs <= 0 || (!isPending && firedAt === awaitedAt)) return;
    if (!isPending) awaitedAt = firedAt;
    await pace.pause(leftMs, signal);
  }
}
