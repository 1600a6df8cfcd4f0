import { ReeveError, type TaskRequest } from '@reeve/sdk';
import { SubmittedTask } from '@reeve/sdk/following';
import { failuresSince, GROUP_KEYS, type GroupKey, groupTasks } from '@reeve/task-index';
import { newTaskId, TASK_ID_RANDOM_BYTES } from '@reeve/tasks';
import * as z from 'zod';
import { readingOf, searchOf } from '../following/console-state.ts';
import * as answers from './answers.ts';
import { describe, idIn, taskToChange } from './asked-task.ts';
import { authorOf, within } from './caller.ts';
import { checkSubmit } from './check-submit.ts';
import { filterFields } from './filter.ts';
import { SHARED_HEADER } from './freshness.ts';
import { reportFor } from './hidden.ts';
import { spanIn } from './moment.ts';
import { type ApiRoute, type Asked, FoundAnswer, route } from './route.ts';
import { submitLines } from './submit-lines.ts';
import { KEY_HEADER, submit, submitByKey, submittedAnswer } from './submit-task.ts';
import { taskRequest } from './task-request.ts';
import { OMITTED, summaryOf } from './task-summary.ts';
import { workOf } from './work-of.ts';

const PAGE_DEFAULT = 50;
const PAGE_MAX = 1_000;
const WAIT_MS_MAX = 30_000;
const GROUP_KEYS_MAX = 3;
const IDS_MAX = 100;
const DAY_MS = 24 * 3_600_000;

const limit = z.coerce.number().int().min(1).max(PAGE_MAX).default(PAGE_DEFAULT);

/** Tasks that somebody knows already. */
const ids = z
  .union([z.string(), z.array(z.string()).max(IDS_MAX)])
  .transform((given) => [given].flat().map(idIn))
  .optional()
  .meta({ description: 'only these tasks, whatever else is asked for' });

/** Where a page begins: where the last one has ended, or at a time. */
const place = z
  .string()
  .transform((text) => {
    const time = spanIn(text, { now: Date.now(), clocks: 'utc' })?.from;
    return time === undefined ? idIn(text) : newTaskId(time, new Uint8Array(TASK_ID_RANDOM_BYTES));
  })
  .optional()
  .meta({ description: 'only tasks before this place, the "next" of the last page, or before this time' });

/** Any of the words that tasks can be put together by, with commas between them. */
const groupKeys = z.string().transform((text, context) => {
  const keys = text.split(',') as GroupKey[];
  if (keys.length <= GROUP_KEYS_MAX && keys.every((key) => GROUP_KEYS.includes(key))) return keys;
  const message = `must be one to ${GROUP_KEYS_MAX} of ${GROUP_KEYS.join(', ')}, with commas between them`;
  context.issues.push({ code: 'custom', message, input: text });
  return z.NEVER;
});

/** Calls that look at tasks. */
const LOOKING: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/tasks',
    may: 'read',
    queues: 'kept',
    summary: 'A page of the tasks that fit a filter, the newest first',
    query: z.strictObject({ ...filterFields, id: ids, limit, before: place }),
    answer: answers.taskPage,
    run: async ({ state, caller, query: { id, limit: size, before, ...filter } }) => {
      if (id !== undefined) {
        const found = id.map((taskId) => state.index.get(taskId)).filter((task) => task !== undefined);
        const seen = found.filter(({ kind }) => caller.queues?.includes(kind?.queue ?? '') ?? true);
        return { tasks: seen.map(summaryOf), omitted: OMITTED, ...readingOf(state) };
      }
      const { tasks, next } = state.index.page(within(caller, filter), { limit: size, before });
      const found = { tasks: tasks.map(summaryOf), ...(next && { next }), omitted: OMITTED };
      return { ...found, ...readingOf(state), ...searchOf(state, filter) };
    },
  }),
  route({
    method: 'GET',
    path: '/tasks/groups',
    may: 'read',
    queues: 'kept',
    summary: 'How many tasks fit a filter, by one to three things',
    query: z.strictObject({ ...filterFields, by: groupKeys.default(['state']) }),
    answer: answers.taskGroups,
    run: async ({ state, caller, query: { by, ...filter } }) => ({
      ...groupTasks(state.index.rows, within(caller, filter), by),
      ...readingOf(state),
      ...searchOf(state, filter),
    }),
  }),
  route({
    method: 'GET',
    path: '/failures',
    may: 'read',
    queues: 'kept',
    summary: 'Why tasks did not succeed, the most frequent cause first',
    query: z.strictObject(filterFields),
    answer: answers.failures,
    run: async ({ state, caller, query: { finishedSince, ...asked } }) => {
      const filter = within(caller, asked);
      const now = Date.now();
      const since = finishedSince ?? now - DAY_MS;
      const causes = failuresSince(state.index.rows, { since, now, filter }).map(({ cause, work, ...rest }) => ({
        error: { code: cause.code, message: cause.message, cause: cause.id },
        ...work,
        ...rest,
      }));
      return { since, at: now, causes, ...readingOf(state), ...searchOf(state, filter) };
    },
  }),
  route({
    method: 'GET',
    path: '/tasks/{id}',
    may: 'read',
    queues: 'kept',
    summary: 'All that is known of a task; with "waitMs" as soon as it is finished',
    query: z.strictObject({ waitMs: z.coerce.number().int().min(0).max(WAIT_MS_MAX).default(0) }),
    headers: SHARED_HEADER,
    answer: answers.taskReport,
    run: async (asked) => {
      const { caller, query, whileWaiting } = asked;
      // One that does not exist is not waited for.
      const report = await describe(asked);
      if (query.waitMs === 0 || report.status !== undefined) return reportFor(caller, report);
      await whileWaiting(() => waitFor(asked, query.waitMs));
      return reportFor(caller, await describe({ ...asked, freshness: 'now' }));
    },
  }),
];

/** Calls that change one task, or make some. */
const CHANGING: readonly ApiRoute[] = [
  route({
    method: 'POST',
    path: '/tasks',
    may: 'submit',
    queues: 'kept',
    summary: 'Submits a task; or one for each line of application/x-ndjson',
    body: taskRequest,
    answer: answers.submitted,
    status: 201,
    about: ({ body }) => workOf(body),
    headers: KEY_HEADER,
    run: (asked) => submitByKey(asked, asked.body as TaskRequest),
    lines: (input, asked) => {
      const { state, caller, signal } = asked;
      const check = (request: TaskRequest) => checkSubmit(asked, request);
      return submitLines({ reeve: state.reeve, signal, caller, check }, input);
    },
  }),
  route({
    method: 'PUT',
    path: '/tasks/{id}',
    may: 'submit',
    queues: 'kept',
    summary: 'Submits a task under an id of yours: twice is once',
    body: taskRequest,
    answer: answers.submitted,
    status: 201,
    statusIfFound: 200,
    about: ({ body }) => workOf(body),
    run: async (asked) => {
      const task = await submit(asked, { ...(asked.body as TaskRequest), id: idIn(asked.params.id) });
      return SubmittedTask.hasMade(task) ? submittedAnswer(task) : new FoundAnswer(submittedAnswer(task));
    },
  }),
  route({
    method: 'POST',
    path: '/tasks/{id}/cancel',
    may: 'operate',
    queues: 'kept',
    summary: 'Asks that a task be cancelled',
    body: z.strictObject({ reason: z.string().optional(), by: z.string().optional() }),
    answer: answers.changed,
    run: async (asked) => {
      const { caller, body, signal } = asked;
      const task = await taskToChange(asked);
      const { reason } = body;
      await task.cancel({ by: authorOf(caller, body.by), signal, ...(reason !== undefined && { reason }) });
      return { taskId: task.taskId, done: 'cancelled' };
    },
  }),
  route({
    method: 'POST',
    path: '/tasks/{id}/start',
    may: 'operate',
    queues: 'kept',
    summary: 'Starts a task now that waits for its time, or for its next attempt',
    body: z.strictObject({}),
    answer: answers.changed,
    run: async (asked) => {
      const task = await taskToChange(asked);
      await task.start({ signal: asked.signal });
      return { taskId: task.taskId, done: 'started' };
    },
  }),
  route({
    method: 'POST',
    path: '/tasks/{id}/retry',
    may: 'operate',
    queues: 'kept',
    summary: 'Runs a finished task again, from the first attempt',
    body: z.strictObject({ by: z.string().optional() }),
    answer: answers.changed,
    run: async (asked) => {
      const task = await taskToChange(asked);
      await task.retry({ signal: asked.signal, by: authorOf(asked.caller, asked.body.by) });
      return { taskId: task.taskId, done: 'retried' };
    },
  }),
];

export const TASK_ROUTES = [...LOOKING, ...CHANGING];

/** Until it is finished, or the time is up: then it is told as it is. */
async function waitFor(asked: Asked<unknown, unknown>, timeoutMs: number): Promise<void> {
  try {
    await asked.state.reeve.task(idIn(asked.params.id)).finished({ timeoutMs, signal: asked.signal });
  } catch (error) {
    if (!(error instanceof ReeveError) || error.code !== 'deadline_exceeded') throw error;
  }
}
