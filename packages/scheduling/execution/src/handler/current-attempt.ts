import type { AsyncLocalStorage } from 'node:async_hooks';
import { setCurrentTaskProvider, setWaitListener } from '@reeve/sdk/current-task';
import type { RunningAttempt } from './running-attempt.ts';

/** `blocked`: the attempt waits for another task. */
export type WaitState = 'blocked' | 'resumed';

type OnWait = (state: WaitState, attempt: RunningAttempt) => void;

/** Tells the SDK which task is current, and calls `onWait` when an attempt starts or stops waiting for other tasks. */
export function trackCurrentAttempt(context: AsyncLocalStorage<RunningAttempt>, onWait: OnWait): void {
  setCurrentTaskProvider(() => context.getStore()?.taskId);
  const waits = new WeakMap<RunningAttempt, number>();
  setWaitListener(() => {
    const attempt = context.getStore();
    if (attempt === undefined) return () => {};
    const change = (by: 1 | -1) => {
      const before = waits.get(attempt) ?? 0;
      waits.set(attempt, before + by);
      if (attempt.ended) return;
      if (before === 0) onWait('blocked', attempt);
      else if (before + by === 0) onWait('resumed', attempt);
    };
    change(1);
    return () => change(-1);
  });
}
