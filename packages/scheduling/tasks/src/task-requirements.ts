import type { TaskSpec, WorkerRecord } from './task.ts';
import { meets, type WorkerDemands } from './worker-demands.ts';
import { parseWorkflowName } from './workflow-handler.ts';

/**
 * What a worker must offer to be given a task: the queue, the handler or the right to run commands, and the labels and the
 * memory that it asks for.
 */
export interface TaskRequirements extends WorkerDemands {
  readonly queue: string;
  /** The handler's name; undefined for a command. */
  readonly handler: string | undefined;
  readonly repeat: TaskSpec['repeat'];
  /**
   * Whether it may wait at a worker for a slot. What may run once must not, nor what holds a place under a key. `no_slot`: it
   * needs none, whatever else it says, as workflows only wait for their steps.
   */
  readonly prefetch: 'allowed' | 'never' | 'no_slot';
}

/** What `spec` needs of a worker. */
export function toRequirements({ work, queue, repeat, keys, on, memoryMb }: TaskSpec): TaskRequirements {
  const handler = work.kind === 'handler' ? work.handler : undefined;
  const isHeldBack = repeat === 'once' || keys !== undefined;
  const isWorkflow = handler !== undefined && parseWorkflowName(handler) !== undefined;
  const prefetch = isWorkflow ? 'no_slot' : isHeldBack ? 'never' : 'allowed';
  const needs = { queue, handler, repeat, prefetch } as const;
  if (on === undefined && memoryMb === undefined) return needs;
  return { ...needs, ...(on && { on }), ...(memoryMb !== undefined && { memoryMb }) };
}

/** Whether a worker that says this of itself may run such a task, as far as it has room. */
export function offers(record: WorkerRecord, requirements: TaskRequirements): boolean {
  return runsWork(record, requirements) && meets(record, requirements);
}

/** Whether a worker serves the queue and has what a task runs. */
export function runsWork(record: WorkerRecord, { queue, handler }: TaskRequirements): boolean {
  if (!record.queues.includes(queue)) return false;
  if (handler === undefined) return record.runs.includes('commands');
  if (record.workflows === 'run' && parseWorkflowName(handler) !== undefined) return true;
  return record.runs.includes('handlers') && record.handlers.includes(handler);
}
