import { isRecord } from '@reeve/base';
import { FAN_OUT_ITEMS_MAX, type FanOutKind, isWorkflow } from '@reeve/tasks';
import { parseRun } from './schema.ts';
import type { TaskTemplate } from './task-template.ts';
import { invalidWorkflow, PARALLEL_DEFAULT, type Workflow } from './workflow.ts';

/** The workflow of a sharded task or a broadcast. Its only step is named after its kind. */
export interface FanOutRun {
  readonly workflow: Workflow;
  /** The task that each shard or host runs, with its payload. */
  readonly task: TaskTemplate;
  /** The number of shards. Undefined for a broadcast. */
  readonly shards: number | undefined;
  readonly parallel: number;
}

/** Validates the payload of a fan-out's task. @throws WorkflowError */
export function parseFanOutRun(kind: FanOutKind, payload: unknown): FanOutRun {
  const { workflow, input = null } = parseRun(payload);
  const step = workflow.steps[kind];
  if (step?.task === undefined || Object.keys(workflow.steps).length > 1 || isWorkflow({ work: step.task }))
    throw invalidWorkflow(`It must have one step, "${kind}", that runs a handler or a command.`);
  const { parallel } = step;
  if (typeof parallel === 'object') throw invalidWorkflow('"parallel" must be a number.');
  const task = 'handler' in step.task ? { ...step.task, payload: input } : step.task;
  if (kind === 'hosts') return { workflow, task, shards: undefined, parallel: parallel ?? FAN_OUT_ITEMS_MAX };
  const shards = isRecord(step.each) ? step.each.$shards : undefined;
  if (typeof shards !== 'number' || !Number.isInteger(shards) || shards < 1 || shards > FAN_OUT_ITEMS_MAX)
    throw invalidWorkflow(`"each" must give 1 to ${FAN_OUT_ITEMS_MAX} shards, such as { "$shards": 64 }.`);
  return { workflow, task, shards, parallel: parallel ?? PARALLEL_DEFAULT };
}
