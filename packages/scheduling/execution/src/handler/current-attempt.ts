import type { AsyncLocalStorage } from 'node:async_hooks';
import { setCurrentTaskProvider, setWaitListener } from '@reeve/sdk/current-task';
import type { RunningAttempt } from './running-attempt.ts';

/** `blocked`: the attempt waits for another task. */
export type WaitState = 'blocked' | 'resumed';

/** Told when an attempt begins to wait for another task, or goes on. */
type OnWait = (state: WaitState, attempt: RunningAttempt) => void;

/** Makes known to the SDK in this process whose attempt its code belongs to, and to the worker when that waits for a task. */
export function trackCurrentAttempt(owner: AsyncLocalStorage<RunningAttempt>, onWait: OnWait): void {
  setCurrentTaskProvider(() => owner.getStore()?.taskId);
  const waits = new WeakMap<RunningAttempt, number>();
  setWaitListener(() => {
    const attempt = owner.getStore();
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
