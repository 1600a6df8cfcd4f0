import type { Attempt, Violation } from '../history.ts';
import { findRun } from './attempts.ts';
import type { Run, Task } from './task.ts';

/** The primary estimates the coordinators' clock, and a znode's time is that of its proposal, not of its commit. */
const TOLERANCE_MS = 100;

export function hasExceededDeadline({ status }: Run): boolean {
  return status?.cancellation?.reason === 'deadline_exceeded';
}

/** A run starts or expires, never both, and no deadline ends it early. */
export function* checkDeadlines(task: Task, attempts: readonly Attempt[]): Generator<Violation> {
  const { startWithinMs, deadlineMs } = task.spec;
  const fail = (rule: string, message: string): Violation => ({ rule, taskId: task.id, message });
  for (const run of task.runs) {
    const isExpired = run.status?.outcome === 'expired';
    if (isExpired && attempts.some(({ fence }) => findRun(task, fence) === run))
      yield fail('started-and-expired', 'expired although it had started');
    if (!isExpired && !hasExceededDeadline(run)) continue;
    const limitMs = (isExpired ? startWithinMs : deadlineMs) ?? Number.POSITIVE_INFINITY;
    const tookMs = (run.end?.atMs ?? 0) - run.start.atMs;
    if (tookMs < limitMs - TOLERANCE_MS)
      yield fail('deadline-early', `was ended after ${Math.round(tookMs)} ms by a deadline of ${limitMs} ms`);
  }
}
