import { newTaskId, SPEC_DEFAULTS, type TaskId, type TaskSpec, type WorkerRecord } from '@reeve/tasks';

/** Builds a spec for the handler `echo`, with overrides. */
export function specOf(different: Partial<TaskSpec>): TaskSpec {
  return {
    work: { kind: 'handler', handler: 'echo', payload: null },
    ...SPEC_DEFAULTS,
    submittedAt: 1_000,
    ...different,
  };
}

/** Builds a worker for the queue `default` and the handler `echo`. */
export function workerOf(different: Partial<WorkerRecord>): WorkerRecord {
  return {
    host: 'h',
    pid: 1,
    slots: 2,
    queues: ['default'],
    handlers: ['echo'],
    runs: ['handlers'],
    phase: 'accepting',
    labels: {},
    fleet: 'local',
    startedAt: 0,
    ...different,
  };
}

/** Returns the task id with the timestamp `n`. */
export function idOf(n: number): TaskId {
  return newTaskId(n, new Uint8Array(10).fill(n % 256));
}
