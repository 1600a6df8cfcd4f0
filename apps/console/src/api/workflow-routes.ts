import type { TaskRequest } from '@reeve/sdk';
import { buildWorkflowReport } from '@reeve/sdk/following';
import { checkedWorkflow } from '@reeve/sdk/requests';
import { SPEC_DEFAULTS, workflowHandler } from '@reeve/tasks';
import * as z from 'zod';
import { readingOf } from '../following/console-state.ts';
import { workflowParts } from '../following/workflow-parts.ts';
import { workflowRuns } from '../following/workflow-runs.ts';
import * as answers from './answers.ts';
import { describe, taskToChange } from './asked-task.ts';
import { authorOf, within } from './caller.ts';
import { checked } from './checked.ts';
import { SHARED_HEADER } from './freshness.ts';
import { reportFor } from './hidden.ts';
import { type ApiRoute, route } from './route.ts';
import { KEY_HEADER, submitByKey } from './submit-task.ts';
import { schemaOfTask, taskOptions } from './task-request.ts';
import { summaryOf } from './task-summary.ts';

/** It is the steps that are tried again. */
const { retries: _, backoffMs: __, backoffMaxMs: ___, repeat: ____, ...options } = taskOptions;

const EXAMPLE = {
  steps: { first: { task: { argv: ['true'] } }, second: { task: { argv: ['true'] }, after: 'first' } },
};

/** A workflow to submit. The SDK checks what it says. */
const request = z.strictObject({
  name: z.string().meta({ description: 'what its runs are found by', examples: ['nightly'] }),
  workflow: z
    .record(z.string(), z.unknown(), 'must be an object with "steps"')
    .meta({ description: 'its "steps", and what becomes of them', examples: [EXAMPLE] }),
  input: z.unknown().optional().meta({ description: 'what its steps may refer to' }),
  ...options,
});

/** Files have other words, such as `timeout: 5m`: the SDK would pass over them, and the task run without a limit. */
function checkWords(step: string, task: unknown): void {
  const known = z.object({ steps: z.object({ [step]: z.object({ task: schemaOfTask(task) }) }) });
  checked<unknown>(known, { steps: { [step]: { task } } }, []);
}

/** Workflows. Each run of one is a task: it is waited for, cancelled and found as such. */
export const WORKFLOW_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/workflows',
    may: 'read',
    queues: 'kept',
    summary: 'All workflows that have run or are to run, with the latest run of each',
    answer: answers.workflows,
    run: async ({ state, caller }) => {
      const found = workflowRuns(state.index, within(caller, {}));
      return {
        workflows: found.map(({ latest, ...rest }) => ({ ...rest, latest: summaryOf(latest) })),
        ...readingOf(state),
      };
    },
  }),
  route({
    method: 'POST',
    path: '/workflows',
    may: 'submit',
    queues: 'kept',
    summary: 'Submits a workflow: tasks that depend on each other',
    body: request,
    answer: answers.submitted,
    status: 201,
    about: ({ body: { name, queue = SPEC_DEFAULTS.queue } }) => ({ workflow: name, queue }),
    headers: KEY_HEADER,
    run: async (asked) => {
      const { name, workflow, input, ...rest } = asked.body;
      const payload = { workflow: await checkedWorkflow(name, workflow), ...(input !== undefined && { input }) };
      for (const [step, { task }] of Object.entries(payload.workflow.steps)) checkWords(step, task);
      return submitByKey(asked, { ...rest, handler: workflowHandler(name), payload } as TaskRequest);
    },
  }),
  route({
    method: 'GET',
    path: '/workflows/{id}',
    may: 'read',
    queues: 'kept',
    summary: 'How a run of a workflow stands, and each of its steps',
    headers: SHARED_HEADER,
    answer: answers.workflowReport,
    run: async (asked) => {
      const { state, caller, signal } = asked;
      const task = await describe(asked);
      const report = await buildWorkflowReport(task, () => workflowParts(state.index, task, signal));
      return { ...report, task: reportFor(caller, task), ...readingOf(state) };
    },
  }),
  route({
    method: 'POST',
    path: '/workflows/{id}/retry',
    may: 'operate',
    queues: 'kept',
    summary: 'Runs again what has not succeeded of a finished workflow; or a step, and all that follows from it',
    body: z.strictObject({
      from: z.string().optional().meta({ description: 'the step, even if it had succeeded' }),
      by: z.string().optional(),
    }),
    answer: answers.changed,
    about: ({ params, body: { from } }) => ({ ...params, ...(from !== undefined && { from }) }),
    run: async (asked) => {
      const { state, caller, body, signal } = asked;
      const { taskId } = await taskToChange(asked);
      await state.reeve.workflows.retry(taskId, { from: body.from, signal, by: authorOf(caller, body.by) });
      return { taskId, done: 'retried' };
    },
  }),
];
