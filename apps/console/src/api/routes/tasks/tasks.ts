import { ReeveError, type TaskId, type TaskRequest } from '@reeve/sdk';
import { changeTasks } from '@reeve/sdk/changing';
import { getSession, SubmittedTask, withCallerTrace } from '@reeve/sdk/following';
import { failuresSince, GROUP_KEYS, groupTasks } from '@reeve/task-index';
import { newTaskId, TASK_ID_RANDOM_BYTES } from '@reeve/tasks';
import * as z from 'zod';
import { LineAudit, summarizeSubmission } from '../../../audit/audit-request.ts';
import { formatAuthor, hasRight } from '../../../auth/caller.ts';
import { hideForeignErrors } from '../../../auth/foreign-errors.ts';
import { describeLoading, describeSearchRange } from '../../../console-state.ts';
import { maskedField, showTask } from '../../../sensitive/reveal.ts';
import { SHARED_HEADER } from '../../freshness.ts';
import {
  KEY_HEADER,
  keyLines,
  readStoredSpec,
  requireSame,
  runOnce,
  SUBMIT_KEY_HEADER,
} from '../../idempotency/idempotency-key.ts';
import { type ApiRoute, ExistingResponse, type RequestContext, route, VALUE_BODY_BYTES_MAX } from '../../route.ts';
import {
  authorField,
  cancelFields,
  countParameter,
  dryRetryField,
  listRetryFlags,
  retryFields,
  wordsParameter,
} from '../../schemas/request-fields.ts';
import * as responses from '../../schemas/responses.ts';
import { toRetryResponse } from '../../schemas/retry-plan.ts';
import { filterFields } from '../../schemas/task-filter.ts';
import { submitRequest } from '../../schemas/task-request.ts';
import { parseTime } from '../../schemas/time-input.ts';
import { archivedField, groupFailuresWithArchived } from '../../tasks/archived-counts.ts';
import { listTasks, summarizeByIds } from '../../tasks/archived-tasks.ts';
import { authorizeSubmit, findForeignIds } from '../../tasks/authorize-submit.ts';
import { openRequestedTask, parseTaskId, readAwaitedTask, readRequestedTask } from '../../tasks/requested-task.ts';
import { restrictSearch } from '../../tasks/restrict-search.ts';
import { submitLines } from '../../tasks/submit-lines.ts';
import { submit, submitByKey, toSubmitResponse } from '../../tasks/submit-task.ts';
import { OMITTED } from '../../tasks/task-summary.ts';
import { TASK_BATCH_ROUTE } from './task-batch.ts';
import { TASK_VALUE_ROUTE, withResult } from './task-value.ts';

const PAGE_DEFAULT = 50;
const PAGE_MAX = 1_000;
const WAIT_MS_MAX = 30_000;
const GROUP_KEYS_MAX = 3;
const IDS_MAX = 100;
const DAY_MS = 24 * 3_600_000;

const limit = countParameter(PAGE_MAX).default(PAGE_DEFAULT).describe('Page size.');

const ids = z
  .union([z.string(), z.array(z.string()).max(IDS_MAX)])
  .transform((given) => [given].flat().map(parseTaskId))
  .optional()
  .describe('Return only these task ids. Other filters are ignored.');

/** A pagination cursor or a time. */
const cursor = z
  .string()
  .transform((text) => {
    const time = parseTime(text, { now: Date.now(), clocks: 'utc' })?.from;
    return time === undefined ? parseTaskId(text) : newTaskId(time, new Uint8Array(TASK_ID_RANDOM_BYTES));
  })
  .optional()
  .describe('Return tasks before this cursor (the "next" of the previous page) or before this time.');

const groupKeys = wordsParameter(
  GROUP_KEYS,
  `must be a comma-separated list of up to ${GROUP_KEYS_MAX} of: ${GROUP_KEYS.join(', ')}`,
  GROUP_KEYS_MAX,
);

const READ_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/tasks',
    may: 'read',
    enforcesQueues: true,
    operationId: 'listTasks',
    summary: 'List tasks, newest first',
    description: 'Includes archived tasks. A page can be short and still have `next`.',
    query: z.strictObject({ ...filterFields, id: ids, limit, before: cursor }),
    response: responses.taskPage,
    run: async (context) => {
      const { state, caller } = context;
      const { id, limit: size, before, ...filter } = context.query;
      const hide = (tasks: readonly responses.TaskSummary[]) =>
        hideForeignErrors(context, tasks, ({ taskId }) => taskId);
      if (id !== undefined) {
        const { tasks, ...partial } = await summarizeByIds(context, id);
        const visible = tasks.filter(({ spec }) => caller.queues?.includes(spec?.queue ?? '') ?? true);
        return { tasks: await hide(visible), ...partial, omitted: OMITTED, ...describeLoading(state) };
      }
      const page = await listTasks(context, await restrictSearch(context, filter), { limit: size, before });
      const found = { ...page, tasks: await hide(page.tasks), omitted: OMITTED };
      return { ...found, ...describeLoading(state), ...describeSearchRange(state, filter) };
    },
  }),
  route({
    method: 'GET',
    path: '/tasks/groups',
    may: 'read',
    enforcesQueues: true,
    operationId: 'countTasks',
    summary: 'Count tasks, grouped by up to three fields',
    description: 'Leaves out archived tasks.',
    query: z.strictObject({
      ...filterFields,
      by: groupKeys
        .default(['state'])
        .describe(`Comma-separated fields to group by: ${GROUP_KEYS.join(', ')}. Default: state.`),
    }),
    response: responses.taskGroups,
    run: async (context) => {
      const { state } = context;
      const { by, ...requested } = context.query;
      const { groups, tasks } = groupTasks(state.index.rows, await restrictSearch(context, requested), by);
      return {
        groups: await hideForeignErrors(context, groups, ({ latest }) => latest),
        tasks,
        ...describeLoading(state),
        ...describeSearchRange(state, requested),
      };
    },
  }),
  route({
    method: 'GET',
    path: '/failures',
    may: 'read',
    enforcesQueues: true,
    operationId: 'listFailures',
    summary: 'List failures by cause, most frequent first',
    description:
      'Covers the last 24 hours unless `finishedSince` is given. Leaves out archived tasks, unless `archived` is set. With the "payloads" right, commands are also grouped by the error in their output.',
    query: z.strictObject({ ...filterFields, archived: archivedField }),
    response: responses.failures,
    run: async (context) => {
      const { state } = context;
      const { finishedSince, archived, ...requested } = context.query;
      const filter = await restrictSearch(context, requested);
      const now = Date.now();
      const since = finishedSince ?? now - DAY_MS;
      const asked = { since, now, filter, byOutput: hasRight(context.caller, 'payloads') };
      const { groups, ...coverage } = archived
        ? await groupFailuresWithArchived(context, asked)
        : { groups: failuresSince(state.index.rows, asked) };
      const found = groups.map(({ cause, work, ...rest }) => ({
        error: { code: cause.code, message: cause.message, cause: cause.id },
        ...work,
        ...rest,
      }));
      const causes = await hideForeignErrors(context, found, ({ latest }) => latest);
      return { since, at: now, causes, ...coverage, ...describeLoading(state), ...describeSearchRange(state, filter) };
    },
  }),
  route({
    method: 'GET',
    path: '/tasks/{id}',
    may: 'read',
    enforcesQueues: true,
    operationId: 'getTask',
    summary: 'Get a task, optionally waiting for it to finish',
    query: z.strictObject({
      waitMs: z.coerce
        .number()
        .int()
        .min(0)
        .max(WAIT_MS_MAX)
        .default(0)
        .describe(
          'Long polling: wait up to this long for the task to finish. A large result is then included too, and a sensitive one requires the "reveal" right or "masked".',
        ),
      ...maskedField,
    }),
    headers: SHARED_HEADER,
    response: responses.taskReport,
    run: async (requested) => {
      const { query, whileWaiting } = requested;
      // Read first, so that an unknown task fails without waiting.
      if (query.waitMs === 0) return showTask(requested, await readRequestedTask(requested));
      const { context, report } = await readAwaitedTask(requested);
      if (report.status !== undefined) return withResult(context, report);
      await whileWaiting((stopping) => waitFor(context, query.waitMs, stopping));
      return withResult(context, await readRequestedTask({ ...context, freshness: 'now' }));
    },
  }),
];

const WRITE_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'POST',
    path: '/tasks',
    may: 'submit',
    enforcesQueues: true,
    operationId: 'submitTask',
    bodyBytesMax: VALUE_BODY_BYTES_MAX,
    summary: 'Submit a task or a batch',
    description:
      'To submit a batch, send one task per line as `application/x-ndjson`. The response then has status 200 and one line per task.',
    body: submitRequest,
    response: responses.submitted,
    lineResponse: responses.batchLine,
    status: 201,
    about: ({ body }) => summarizeSubmission(body as TaskRequest),
    headers: SUBMIT_KEY_HEADER,
    run: (context) => submitByKey(context, context.body as TaskRequest),
    lines: (input, context) => {
      const { state, caller, signal } = context;
      const withKey = keyLines(context);
      const audit = new LineAudit(context);
      const prepare = async (request: TaskRequest, line: number) => {
        await authorizeSubmit(audit.watch(line), request);
        return withKey(withCallerTrace(request, context.headers), line);
      };
      const checkDuplicate = (request: TaskRequest, taskId: TaskId) => requireSame(context, request, taskId);
      const readSpec = (taskId: TaskId) => readStoredSpec(context, taskId);
      const checks = { prepare, checkDuplicate, readSpec, findForeignIds: findForeignIds.bind(undefined, context) };
      return submitLines({ reeve: state.reeve, signal, caller, audit, ...checks }, input);
    },
  }),
  route({
    method: 'PUT',
    path: '/tasks/{id}',
    may: 'submit',
    enforcesQueues: true,
    operationId: 'putTask',
    bodyBytesMax: VALUE_BODY_BYTES_MAX,
    summary: 'Submit a task with a client-generated id',
    description: 'Idempotent: repeating the request returns status 200 and creates no second task.',
    body: submitRequest,
    response: responses.submitted,
    status: 201,
    statusIfFound: 200,
    headers: {},
    about: ({ body }) => summarizeSubmission(body as TaskRequest),
    run: async (context) => {
      const task = await submit(context, { ...(context.body as TaskRequest), id: parseTaskId(context.params.id) });
      if (SubmittedTask.hasMade(task)) return toSubmitResponse(task);
      context.onReplay?.();
      return new ExistingResponse(toSubmitResponse(task));
    },
  }),
  route({
    method: 'POST',
    path: '/tasks/{id}/cancel',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'cancelTask',
    summary: 'Request cancellation of a task',
    body: z.strictObject({
      reason: z.string().optional().describe('Cancellation reason.'),
      ...cancelFields,
      by: authorField,
    }),
    about: ({ params, body: { cascade, force } }) => ({
      ...params,
      ...(cascade && { cascade }),
      ...(force && { force }),
    }),
    response: responses.changed,
    run: async (context) => {
      const { caller, body, signal } = context;
      const task = await openRequestedTask(context);
      const { reason, cascade = false, force = false } = body;
      await task.cancel({
        by: formatAuthor(caller, body.by),
        signal,
        cascade,
        force,
        ...(reason !== undefined && { reason }),
      });
      return { taskId: task.taskId, done: 'cancelled' };
    },
  }),
  route({
    method: 'POST',
    path: '/tasks/{id}/start',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'startTask',
    summary: 'Run a delayed task now',
    description: 'Skips the remaining delay or retry backoff.',
    body: z.strictObject({}),
    response: responses.changed,
    run: async (context) => {
      const task = await openRequestedTask(context);
      await task.start({ signal: context.signal });
      return { taskId: task.taskId, done: 'started' };
    },
  }),
  route({
    method: 'POST',
    path: '/tasks/{id}/retry',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'retryTask',
    summary: 'Retry a finished task from its first attempt',
    description:
      'Returns the plan of the retry. Successful steps and children are kept, and a retry that would discard work in place fails with `retry_refused`. An archived task is submitted as a new task, `newTaskId`; if it has steps, that requires `fresh`.',
    body: z.strictObject({
      ...retryFields,
      finishedUntil: z
        .int()
        .optional()
        .describe(
          'The `finishedAt` of the run to retry. If the task has run again since, the request fails with `task_not_finished`.',
        ),
      dryRun: dryRetryField,
      by: authorField,
    }),
    about: ({ params, body }) => (body.dryRun ? undefined : { ...params, ...listRetryFlags(body) }),
    headers: KEY_HEADER,
    response: responses.changed,
    run: async (context) => {
      const task = await openRequestedTask(context);
      return runOnce(context, async (newTaskId) => {
        const { by, finishedUntil, ...fields } = context.body;
        if (finishedUntil !== undefined) await requireSameRun(context, finishedUntil);
        const options = { signal: context.signal, ...fields, by: formatAuthor(context.caller, by) };
        const result = await (task as SubmittedTask).retryWith(
          { finishedUntil },
          { ...options, ...(newTaskId && { newTaskId }) },
        );
        const { taskId } = result;
        return {
          taskId: task.taskId,
          ...(taskId !== task.taskId && { newTaskId: taskId }),
          ...toRetryResponse(result, fields),
        };
      });
    },
  }),
  route({
    method: 'DELETE',
    path: '/tasks/{id}',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'deleteTask',
    summary: 'Delete a finished task with its payload, result and log',
    description:
      'Also erases it from history. Fails with `task_not_finished` while it, or a task that needs it, is unfinished.',
    response: responses.changed,
    run: async (context) => {
      const { taskId } = await readRequestedTask(context);
      // The request has its own audit entry.
      const order = { do: 'delete', by: formatAuthor(context.caller), audit: async () => {} } as const;
      const chosen = { taskIds: [taskId], stillFitting: async () => [taskId] };
      const [progress] = await Array.fromAsync(
        changeTasks(getSession(context.state.reeve), { ...order, ...chosen }, { signal: context.signal }),
      );
      if (progress?.done === 1) return { taskId, done: 'deleted' };
      const message = `Task ${taskId} cannot be deleted while it, or a task that needs it, is unfinished.`;
      throw new ReeveError({ code: 'task_not_finished', taskId }, message);
    },
  }),
];

export const TASK_ROUTES = [...READ_ROUTES, TASK_VALUE_ROUTE, ...WRITE_ROUTES, TASK_BATCH_ROUTE];

/** The write checks this too, but reports only that the task is unfinished, and does not cover an archived task. */
async function requireSameRun(context: RequestContext, finishedUntil: number): Promise<void> {
  const { taskId, status } = await readRequestedTask(context);
  if (status === undefined || status.finishedAt <= finishedUntil) return;
  const message = `Task ${taskId} has run again in the meantime, with the outcome "${status.outcome}".`;
  throw new ReeveError({ code: 'task_not_finished', taskId }, message);
}

/** Resolves when the task finishes or the timeout expires. */
async function waitFor(context: RequestContext, timeoutMs: number, stopping: AbortSignal): Promise<void> {
  const signal = AbortSignal.any([context.signal, stopping]);
  try {
    await SubmittedTask.awaitStatus(context.state.reeve.task(parseTaskId(context.params.id)), { timeoutMs, signal });
  } catch (error) {
    // During a shutdown, the caller receives the current state and polls again.
    if (stopping.aborted) return;
    if (!(error instanceof ReeveError) || error.code !== 'deadline_exceeded') throw error;
  }
}
