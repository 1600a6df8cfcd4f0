import type { TaskRequest } from '@reeve/sdk';
import { buildWorkflowReport } from '@reeve/sdk/following';
import { checkedWorkflow } from '@reeve/sdk/requests';
import { SPEC_DEFAULTS, workflowHandler } from '@reeve/tasks';
import * as z from 'zod';
import { authorOf, within } from '../../auth/caller.ts';
import { reportFor } from '../../auth/redaction.ts';
import { workflowRuns } from '../../cache/workflow-runs.ts';
import { workflowParts } from '../../cache/workflow-tasks.ts';
import { readingOf } from '../../console-state.ts';
import { SHARED_HEADER } from '../freshness.ts';
import { KEY_HEADER, runOnce } from '../idempotency/idempotency-key.ts';
import { type ApiRoute, route } from '../route.ts';
import { authorField } from '../schemas/author-field.ts';
import * as answers from '../schemas/responses.ts';
import { taskOptions } from '../schemas/task-request.ts';
import { describe, taskToChange } from '../tasks/requested-task.ts';
import { submitByKey } from '../tasks/submit-task.ts';
import { summaryOf } from '../tasks/task-summary.ts';

/** Retry options belong to the steps, not to the workflow. */
const { retries: _, backoffMs: __, backoffMaxMs: ___, repeat: ____, ...options } = taskOptions;

const EXAMPLE = {
  steps: { first: { task: { argv: ['true'] } }, second: { task: { argv: ['true'] }, after: 'first' } },
};

/** The SDK validates the workflow definition. */
const request = z
  .strictObject({
    name: z.string().meta({ description: 'Name under which the runs are listed.', examples: ['nightly'] }),
    workflow: z
      .record(z.string(), z.unknown(), 'must be an object with "steps"')
      .meta({ description: 'Workflow definition, with its "steps".', examples: [EXAMPLE] }),
    input: z.unknown().optional().meta({ description: 'Input that the steps can reference.' }),
    ...options,
  })
  .meta({ id: 'WorkflowRequest' });

/** Each workflow run is a task, so the task routes wait for it, cancel it and find it. */
export const WORKFLOW_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/workflows',
    may: 'read',
    enforcesQueues: true,
    operationId: 'listWorkflows',
    summary: 'List workflows with their latest run',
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
    enforcesQueues: true,
    operationId: 'submitWorkflow',
    summary: 'Submit a workflow',
    description: 'Also requires the rights needed to submit each step.',
    body: request,
    answer: answers.submitted,
    status: 201,
    about: ({ body: { name, queue = SPEC_DEFAULTS.queue } }) => ({ workflow: name, queue }),
    headers: KEY_HEADER,
    run: async (asked) => {
      const { name, workflow, input, ...rest } = asked.body;
      const payload = { workflow: await checkedWorkflow(name, workflow), ...(input !== undefined && { input }) };
      return submitByKey(asked, { ...rest, handler: workflowHandler(name), payload } as TaskRequest);
    },
  }),
  route({
    method: 'GET',
    path: '/workflows/{id}',
    may: 'read',
    enforcesQueues: true,
    operationId: 'getWorkflow',
    summary: 'Get a workflow run and the status of its steps',
    headers: SHARED_HEADER,
    answer: answers.workflowReport,
    run: async (asked) => {
      const { state, caller, signal } = asked;
      const task = await describe(asked);
      const report = await buildWorkflowReport(task, (parent) => workflowParts(state.index, { task, parent }, signal));
      return { ...report, task: reportFor(caller, task), ...readingOf(state) };
    },
  }),
  route({
    method: 'POST',
    path: '/workflows/{id}/retry',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'retryWorkflow',
    summary: 'Retry a finished workflow',
    description: 'Reruns the steps that did not succeed or, with `from`, one step and all its dependents.',
    body: z.strictObject({
      from: z.string().optional().meta({ description: 'Step to rerun, even if it succeeded.' }),
      by: authorField,
    }),
    answer: answers.changed,
    headers: KEY_HEADER,
    about: ({ params, body: { from } }) => ({ ...params, ...(from !== undefined && { from }) }),
    run: async (asked) => {
      const { state, caller, body, signal } = asked;
      const { taskId } = await taskToChange(asked);
      return runOnce(asked, async () => {
        await state.reeve.workflows.retry(taskId, { from: body.from, signal, by: authorOf(caller, body.by) });
        return { taskId, done: 'retried' };
      });
    },
  }),
];
