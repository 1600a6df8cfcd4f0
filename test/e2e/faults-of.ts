import type { TaskRequest, TaskStatus } from '@reeve/sdk';
import type { Witnessed } from './ledger.ts';

/** A finished task: its spec, Reeve's record of it, and the task's own log. */
export interface EndedTask {
  readonly taskId: string;
  readonly request: TaskRequest;
  readonly status: TaskStatus;
  readonly witnessed: Witnessed;
  /** Set if runner processes were killed. An at-most-once task then fails with its runner. */
  readonly runners?: 'killed';
}

/** Returns the task's violations of the guarantees that hold under any crash. */
export function faultsOf(task: EndedTask): readonly string[] {
  const { request, status, witnessed } = task;
  const { starts, ends } = witnessed;
  const faults: string[] = [];
  if (status.outcome === 'succeeded' && ends.length === 0) faults.push('succeeded without having run');
  // Tasks that shared a killed process restart as the same attempt.
  const mayShare = task.runners === 'killed' && request.repeat !== 'once';
  if (new Set(starts).size !== starts.length && !mayShare) faults.push('one fencing token, two starts');
  if (request.repeat === 'once') {
    if (starts.length > 1) faults.push('ran more than once');
    const isKilled = task.runners === 'killed' && status.error?.code === 'handler_exited';
    if (status.outcome !== 'succeeded' && status.outcome !== 'lost' && !isKilled)
      faults.push('a once-task ended unexpectedly');
  } else if (status.outcome !== 'succeeded') faults.push('a repeatable task did not succeed');
  return faults.map((fault) => `${fault}: ${describe(task)}`);
}

/** Describes a task in one line for failure messages. */
function describe({ taskId, status, witnessed }: EndedTask): string {
  const { starts, ends, failures, by } = witnessed;
  const endOf = (fence: number) =>
    ends.includes(fence) ? 'ended' : failures.includes(fence) ? 'failed as it was to' : 'did not end';
  const runs = starts.map((fence) => `${fence} by ${by.get(fence)} ${endOf(fence)}`);
  return `${taskId} ${status.outcome} (${status.error?.message ?? ''}), runs: ${runs.join('; ') || 'none'}`;
}
