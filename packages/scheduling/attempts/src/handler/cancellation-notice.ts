import { sleep } from '@reeve/base/timers';
import type { TaskStatus } from '@reeve/tasks';
import { findCanceller } from '@reeve/tasks/canceller';

/** How long a parent waits to learn of its own cancellation, after that cancellation has ended one of its children. */
export const CANCELLATION_NOTICE_MS = 2_000;

/**
 * Delays the status of a child that a cascade has cancelled. A plain parent that got it before its own abort would fail.
 * Returns undefined for any other child.
 */
export function awaitCancellationNotice(child: TaskStatus, signal: AbortSignal): Promise<void> | undefined {
  return findCanceller(child) === 'parent' ? sleep(CANCELLATION_NOTICE_MS, { signal }).catch(() => {}) : undefined;
}
