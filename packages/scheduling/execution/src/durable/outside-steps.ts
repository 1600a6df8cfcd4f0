/* The deadline for timers and I/O outside steps, in a task that is cleaning up. The engine cannot tell them from a hang. */

import type { LazySignal } from '../attempt/lazy-abort.ts';
import { pauseUntil } from './gate.ts';
import { OUTSIDE_STEPS_MS } from './handler-timers.ts';
import type { OutcomeOrder } from './outcome-order.ts';
import type { Suspender } from './suspender.ts';

/** The members of `Replay` that these waits use. */
interface WatchedPass {
  readonly order: OutcomeOrder;
  readonly suspender: Suspender;
  readonly host: { readonly graceMs: number };
  readonly over: LazySignal;
  readonly calls: number;
  readonly openCalls: number;
  pause(signal: AbortSignal, minMs: number): Promise<void>;
}

/** Resolves when the handler makes a call, the pass ends, or the deadline passes. */
export async function awaitNextCall(pass: WatchedPass): Promise<void> {
  const { calls, suspender, host } = pass;
  const minMs = Math.max(host.graceMs, suspender.limit(OUTSIDE_STEPS_MS));
  const pause = (signal: AbortSignal) => pass.pause(signal, minMs);
  await pauseUntil(pass, () => pass.calls > calls, pause);
}

/** Resolves when the handler has no open call and has missed the deadline. May also resolve when the pass ends. */
export async function awaitHang(pass: WatchedPass): Promise<void> {
  for (let calls = -1; pass.calls > calls;) {
    await pass.order.until(() => pass.openCalls === 0);
    if (pass.over.aborted) return;
    calls = pass.calls;
    await awaitNextCall(pass);
  }
}
