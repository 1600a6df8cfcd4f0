import { AsyncLocalStorage } from 'node:async_hooks';
import { setCurrentTaskProvider, setWaitListener } from '@reeve/sdk-core/handlers/current-task';
import type { RunningAttempt } from './running-attempt.ts';

let tracked: AsyncLocalStorage<RunningAttempt> | undefined;

/** Tells the SDK which task is current, and counts the waits of each attempt for other tasks. */
export function trackCurrentAttempt(context: AsyncLocalStorage<RunningAttempt>): void {
  tracked = context;
  setCurrentTaskProvider(() => {
    const attempt = context.getStore();
    // What a batch handler submits is the child of none of its tasks.
    return attempt?.isBatch ? undefined : attempt?.taskId;
  });
  setWaitListener(() => context.getStore()?.beginWait());
}

/** Runs code as part of an attempt that has no executor. */
export function runAsAttempt(attempt: RunningAttempt, run: () => void): void {
  if (tracked === undefined) trackCurrentAttempt(new AsyncLocalStorage());
  tracked?.run(attempt, run);
}

/** The attempt whose code is calling. */
export function findCurrentAttempt(): RunningAttempt | undefined {
  return tracked?.getStore();
}
