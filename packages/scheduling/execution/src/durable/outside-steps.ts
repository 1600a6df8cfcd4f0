/* The deadline for timers and I/O outside steps, in a task that is cleaning up. The engine cannot tell them from a hang. */

import { onAbort } from '@reeve/base/signals';
import type { LazySignal } from '../attempt/lazy-abort.ts';
import type { OutcomeOrder } from './outcome-order.ts';
import type { Suspender } from './suspender.ts';

/** How long the handler may take from one call to the next. */
const OUTSIDE_STEPS_MS = 60_000;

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
  const { calls, order, over, suspender, host } = pass;
  const pause = new AbortController();
  const unsubscribe = onAbort(over.signal, () => pause.abort());
  void order.until(() => pause.signal.aborted || pass.calls > calls).then(() => pause.abort());
  await pass.pause(pause.signal, Math.max(host.graceMs, suspender.limit(OUTSIDE_STEPS_MS)));
  unsubscribe();
  pause.abort();
}

/** Resolves when the handler has no open call and has missed the deadline. May also resolve when the pass ends. */
export async function awaitHang(pass: WatchedPass): Promise<void> {
  for (let calls = -1; pass.calls > calls; ) {
    await pass.order.until(() => pass.openCalls === 0);
    if (pass.over.aborted) return;
    calls = pass.calls;
    await awaitNextCall(pass);
  }
}
