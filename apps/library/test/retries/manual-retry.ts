import { planRetry, type RetryRequest, readCalls, resumeJournal } from '@reeve/run-log';
import type { JournalEntry, TaskId } from '@reeve/sdk';
import { listAllEntries } from '../../src/testing/run-durable.ts';

const taskId = 'root' as TaskId;

/** Plans the manual retry of a run of `runHandler()`. */
export function planFor(steps: readonly JournalEntry[], request: RetryRequest = {}) {
  return planRetry({ taskId, kind: 'durable', calls: readCalls(listAllEntries(steps)) }, request);
}

/** Returns the steps with which that retry begins. */
export function toRetried(steps: readonly JournalEntry[], request: RetryRequest = {}): readonly JournalEntry[] {
  const plan = planFor(steps, request);
  if (plan.refused !== undefined) throw new Error(`${plan.refused}: ${plan.inPlace.map(({ name }) => name).join()}`);
  const cuts = plan.tasks.flatMap(({ cut }) => (cut === undefined ? [] : { ...cut, run: 1 }));
  return resumeJournal(listAllEntries(steps), { taskId, storedRun: 0, run: 1, cuts }).entries;
}
