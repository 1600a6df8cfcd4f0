import { newTaskId, SPEC_DEFAULTS, type TaskId, type TaskSpec, type WorkerRecord } from '@reeve/tasks';

/** A specification of handler `echo`, with whatever a test wants different. */
export function specOf(different: Partial<TaskSpec>): TaskSpec {
  return {
    work: { kind: 'handler', handler: 'echo', payload: null },
    ...SPEC_DEFAULTS,
    submittedAt: 1_000,
    ...different,
  };
}

/** A worker of queue `default` with handler `echo`. */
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

/** The task id number `n`, made at that millisecond. */
export function idOf(n: number): TaskId {
  return newTaskId(n, new Uint8Array(10).fill(n % 256));
}
