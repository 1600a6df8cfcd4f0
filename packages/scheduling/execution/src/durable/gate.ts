import { onAbort } from '@reeve/base/signals';
import type { LazySignal } from '../attempt/lazy-abort.ts';
import type { OutcomeOrder } from './outcome-order.ts';
import type { Suspender } from './suspender.ts';

/** Holds back what a pass does beyond its journal: a step that has to run, an open wait, or a new child. */
export interface Gate {
  readonly isOpen: boolean;
  /** Whether a submit has taken the place of another one, which the numbers of the outcomes do not show. */
  readonly hasDiverged?: boolean;
  /**
   * Resolves when the call may proceed. Never settles if the pass ends instead. For a cancellable call, it may also resolve
   * with the gate still closed, because the call has to be interrupted.
   */
  enter(call?: { readonly isCancellable: boolean }): Promise<void>;
  /** Resolves to true if the replay has to get past a call without a recorded outcome. A step or wait then ends at once. */
  readonly skipsCall?: (() => Promise<boolean>) | undefined;
  /** A `changed()` call that has chosen the new branch for the task, and that the pass has not made yet. */
  readonly missingChange?: string | undefined;
  /** Resolves when the pass has made all those calls. */
  readonly confirmed?: Promise<void>;
  /** Reports a `changed()` call. */
  confirm?(change: string): void;
}

/** The members of `Replay` that a gate uses. */
export interface GatedPass {
  readonly order: OutcomeOrder;
  readonly suspender: Suspender;
  readonly over: LazySignal;
  readonly calls: number;
  pause(signal: AbortSignal): Promise<void>;
}

/**
 * Resolves when the handler has received the recorded outcomes that it has reached, and either `isComplete` holds or no
 * branch has made another call for a while.
 */
export async function awaitReplayed(pass: GatedPass, isComplete: () => boolean): Promise<void> {
  const { order, suspender, over } = pass;
  for (let calls = -1; ; ) {
    await order.until(() => order.isCaughtUp);
    if (isComplete() || pass.calls === calls) return;
    calls = pass.calls;
    const pause = new AbortController();
    const unsubscribe = onAbort(over.signal, () => pause.abort());
    void order.until(() => pause.signal.aborted || pass.calls > calls).then(() => pause.abort());
    await suspender.work(() => pass.pause(pause.signal));
    unsubscribe();
    pause.abort();
  }
}
