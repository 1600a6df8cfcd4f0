import { STORED_FORMS } from '@reeve/base/values';
import type { TaskRequest } from '@reeve/sdk';
import { buildWorkflowReport, getSession } from '@reeve/sdk/following';
import { checkedCorrection, checkedWorkflow } from '@reeve/sdk/requests';
import { optionSchemas } from '@reeve/sdk-core/options/option-schemas';
import { omitOptions } from '@reeve/sdk-core/options/task-options';
import { parseWorkflowName, SPEC_DEFAULTS, workflowHandler } from '@reeve/tasks';
import * as z from 'zod';
import { formatAuthor, requireRight, restrictFilter } from '../../auth/caller.ts';
import { findTextHider, hideForeignErrors } from '../../auth/foreign-errors.ts';
import { redactTask } from '../../auth/redaction.ts';
import { findWorkflowTasks, listStepTasks, listWorkflowTasks, workflowRuns } from '../../cache/workflow-tasks.ts';
import { describeLoading } from '../../console-state.ts';
import { findMasks } from '../../sensitive/open-masker.ts';
import { maskedField, showView } from '../../sensitive/reveal.ts';
import type { TaskMasker } from '../../sensitive/task-masker.ts';
import { SHARED_HEADER } from '../freshness.ts';
import { KEY_HEADER, runOnce } from '../idempotency/idempotency-key.ts';
import { type ApiRoute, type RequestContext, route, VALUE_BODY_BYTES_MAX } from '../route.ts';
import { authorField, dryRetryField, listRetryFlags, retryFields } from '../schemas/request-fields.ts';
import * as responses from '../schemas/responses.ts';
import { toRetryResponse } from '../schemas/retry-plan.ts';
import { indexArchivedChildren } from '../tasks/archived-tasks.ts';
import { authorizeSubmit } from '../tasks/authorize-submit.ts';
import { openRequestedTask, readRequestedSteps, readRequestedTask } from '../tasks/requested-task.ts';
import { submitByKey } from '../tasks/submit-task.ts';
import { toTaskSummary } from '../tasks/task-summary.ts';

/** Retry options belong to the steps, not to the workflow. */
const options = omitOptions(optionSchemas, 'retry');

const WARNINGS_MAX = 20;

const EXAMPLE = {
  version: 3,
  steps: { first: { task: { argv: ['true'] } }, second: { task: { argv: ['true'] }, after: 'first' } },
};

/** The SDK validates the workflow definition. */
const request = z
  .strictObject({
    name: z.string().meta({ description: 'Name under which the runs are listed.', examples: ['nightly'] }),
    workflow: z
      .record(z.string(), z.unknown(), 'must be an object with "steps"')
      .meta({ description: 'Workflow definition, with its "steps".', examples: [EXAMPLE] }),
    input: z.unknown().optional().describe('Input that the steps can reference.'),
    ...options,
  })
  .meta({ id: 'WorkflowRequest' });

const submitted = responses.submitted
  .extend({ warnings: z.array(z.string()).optional().describe('Probable mistakes in the definition.') })
  .meta({ id: 'SubmittedWorkflow' });

/** Each workflow run is a task, so the task routes wait for it, cancel it and find it. */
export const WORKFLOW_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/workflows',
    may: 'read',
    enforcesQueues: true,
    operationId: 'listWorkflows',
    summary: 'List workflows with their latest run',
    response: responses.workflows,
    run: async (context) => {
      const { state, caller } = context;
      const found = workflowRuns(state.index, restrictFilter(caller, {}));
      const summaries = found.map(({ latest }) => toTaskSummary(latest));
      const latest = await hideForeignErrors(context, summaries, ({ taskId }) => taskId);
      return {
        workflows: found.map((workflow, at) => ({ ...workflow, latest: latest[at] })),
        ...describeLoading(state),
      };
    },
  }),
  route({
    method: 'POST',
    path: '/workflows',
    may: 'submit',
    enforcesQueues: true,
    operationId: 'submitWorkflow',
    bodyBytesMax: VALUE_BODY_BYTES_MAX,
    summary: 'Submit a workflow',
    description: 'Also requires the rights needed to submit each step.',
    body: request,
    response: submitted,
    status: 201,
    about: ({ body: { name, queue = SPEC_DEFAULTS.queue } }) => ({ workflow: name, queue }),
    headers: KEY_HEADER,
    run: async (context) => {
      const { name, workflow, input, ...rest } = context.body;
      const warnings: string[] = [];
      const checked = await checkedWorkflow(name, workflow, { warn: (warning) => void warnings.push(warning) });
      const payload = { workflow: checked, ...(input !== undefined && { input }) };
      const response = await submitByKey(context, { ...rest, handler: workflowHandler(name), payload } as TaskRequest);
      return { ...response, ...(warnings.length > 0 && { warnings: warnings.slice(0, WARNINGS_MAX) }) };
    },
  }),
  route({
    method: 'GET',
    path: '/workflows/{id}',
    may: 'read',
    enforcesQueues: true,
    operationId: 'getWorkflow',
    summary: 'Get a workflow run and the status of its steps',
    query: z.strictObject(maskedField),
    headers: SHARED_HEADER,
    response: responses.workflowReport,
    run: async (context) => {
      const { state, caller, signal } = context;
      const task = await readRequestedTask(context);
      const built = await buildWorkflowReport(task, {
        session: getSession(state.reeve),
        options: { signal },
        findTasks: (taskIds) => findWorkflowTasks(state.index, { task, taskIds }, signal),
        listChildren: async (parent) =>
          task.archived === true
            ? listStepTasks(await indexArchivedChildren(context, parent), parent)
            : listWorkflowTasks(state.index, { task, parent }, signal),
        readSteps: (id) => readRequestedSteps({ ...context, params: { id } }),
      });
      const hide = (masker: TaskMasker, view: typeof built) => ({
        ...view,
        task: masker.maskReport(view.task),
        steps: masker.maskTexts(view.steps),
      });
      const hider = await findTextHider(context, task);
      const report = hider === undefined ? built : hide(hider, built);
      const { masked, ...shown } = await showView(context, task, {
        real: report,
        mask: (masker) => hide(masker, report),
      });
      return {
        ...shown,
        task: { ...redactTask(caller, shown.task), ...(masked && { masked }) },
        ...describeLoading(state),
      };
    },
  }),
  route({
    method: 'POST',
    path: '/workflows/{id}/retry',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'retryWorkflow',
    summary: 'Retry a finished workflow',
    description:
      'Reruns the steps that did not succeed or were undone, and the step in `from` with all steps that depend on it. `workflow` also requires the rights needed to submit it, and `reveal` if the workflow has sensitive values.',
    bodyBytesMax: VALUE_BODY_BYTES_MAX,
    body: z.strictObject({
      workflow: z
        .record(z.string(), z.unknown(), 'must be an object with "steps"')
        .optional()
        .describe('Corrected definition. The steps that it changes or adds are rerun like `from`.'),
      ...retryFields,
      dryRun: dryRetryField,
      by: authorField,
    }),
    response: responses.changed,
    headers: KEY_HEADER,
    about: ({ params, body }) =>
      body.dryRun ? undefined : { ...params, ...listRetryFlags(body), ...(body.workflow && { corrected: true }) },
    run: async (context) => {
      const { state, caller, body, signal } = context;
      const { taskId } = await openRequestedTask(context);
      const workflow = body.workflow && (await authorizeCorrection(context, body.workflow));
      return runOnce(context, async () => {
        const options = { ...body, workflow, signal, by: formatAuthor(caller, body.by) };
        return { taskId, ...toRetryResponse(await state.reeve.workflows.retry(taskId, options), body) };
      });
    },
  }),
];

/** A corrected definition can run anything, so the caller needs the right to submit it. Returns it validated. */
async function authorizeCorrection(context: RequestContext, given: unknown) {
  const task = await readRequestedTask(context);
  const { work, queue } = task.spec;
  const name = (work.kind === 'handler' && parseWorkflowName(work.handler)) || 'workflow';
  const workflow = await checkedCorrection(name, given, { work, codec: STORED_FORMS });
  await authorizeSubmit(context, { handler: workflowHandler(name), payload: { workflow }, queue });
  // A corrected definition could pass the sensitive input and results to any handler, so it needs the "reveal" right
  // too.
  if (task.spec.encryptionKeyId !== undefined || (await findMasks(context, task)) !== undefined)
    requireRight(context.caller, 'reveal', queue);
  return workflow;
}
