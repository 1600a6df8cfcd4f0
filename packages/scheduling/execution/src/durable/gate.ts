import { onAbort } from '@reeve/base/signals';
import type { LazySignal } from '../attempt/lazy-abort.ts';
import type { OutcomeOrder } from './outcome-order.ts';
import { pauseForRepeatedTimers, type TimedPass } from './timer-pauses.ts';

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
export interface GatedPass extends TimedPass {
  readonly order: OutcomeOrder;
  readonly over: LazySignal;
  readonly calls: number;
}

/**
 * Resolves when the handler has received the recorded outcomes that it has reached, and either `isComplete` holds or no
 * branch has made another call for a while.
 */
export async function awaitReplayed(
  pass: GatedPass,
  isComplete: () => boolean,
  pause = (signal: AbortSignal): Promise<void> => pauseForRepeatedTimers(pass, signal),
): Promise<void> {
  const { order, suspender } = pass;
  for (let quietAt = -1; ;) {
    await order.until(() => order.isCaughtUp);
    const { calls } = pass;
    if (isComplete() || calls === quietAt) return;
    const hasProgressed = () => pass.calls > calls || isComplete();
    if (!(await suspender.work(() => pauseUntil(pass, hasProgressed, pause)))) quietAt = calls;
  }
}

/** Runs a pause. Resolves early, and to true, if `holds` becomes true or the pass ends. */
export async function pauseUntil(
  pass: Pick<GatedPass, 'order' | 'over'>,
  holds: () => boolean,
  run: (signal: AbortSignal) => Promise<void>,
): Promise<boolean> {
  if (pass.over.aborted) return true;
  const pause = new AbortController();
  const unsubscribe = onAbort(pass.over.signal, () => pause.abort());
  void pass.order.until(() => pause.signal.aborted || holds()).then(() => pause.abort());
  await run(pause.signal);
  const isEarly = pause.signal.aborted;
  unsubscribe();
  pause.abort();
  return isEarly;
}
