import { newTaskId, SPEC_DEFAULTS, type TaskId, type TaskSpec, type TaskStatus } from '@reeve/tasks';
import type { NewRun } from '../src/database/rows.ts';

/** The start of an hour. It is years ahead, so that no retention has passed the runs. */
export const START = Date.UTC(new Date().getUTCFullYear() + 4, 0, 1);

/** Ids sort by `n`. */
export function idOf(n: number): TaskId {
  return newTaskId(START + n, new Uint8Array(10).fill(n));
}

interface RunChanges extends Partial<Omit<NewRun, 'spec' | 'status'>> {
  readonly spec?: Partial<TaskSpec>;
  readonly status?: Partial<TaskStatus>;
}

/** A successful run that was submitted `n` seconds after `START`. */
export function makeRun(n: number, { spec, status, ...rest }: RunChanges = {}): NewRun {
  const submittedAt = START + n * 1_000;
  return {
    taskId: idOf(n),
    run: 0,
    spec: { work: { kind: 'handler', handler: 'echo', payload: { n } }, ...SPEC_DEFAULTS, submittedAt, ...spec },
    status: { outcome: 'succeeded', attempts: 1, startedAt: submittedAt + 10, finishedAt: submittedAt + 30, ...status },
    ...rest,
  };
}

export function range(count: number): number[] {
  return Array.from({ length: count }, (_, n) => n);
}
