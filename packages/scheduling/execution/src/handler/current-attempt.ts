import type { AsyncLocalStorage } from 'node:async_hooks';
import { setCurrentTaskProvider, setWaitListener } from '@reeve/sdk/current-task';
import type { RunningAttempt } from './running-attempt.ts';

/** Tells the SDK which task is current, and counts the waits of each attempt for other tasks. */
export function trackCurrentAttempt(context: AsyncLocalStorage<RunningAttempt>): void {
  setCurrentTaskProvider(() => context.getStore()?.taskId);
  setWaitListener(() => context.getStore()?.beginWait() ?? (() => {}));
}
