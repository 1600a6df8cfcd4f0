import { ReeveError } from '@reeve/sdk';
import {
  addArchivedMatches,
  type ChangeOrder,
  changeTasks,
  countArchivedMatches,
  createRecheck,
  RetryScope,
  takeLimited,
} from '@reeve/sdk/changing';
import { getSession } from '@reeve/sdk/following';
import { type ChangeChoice, ChangeCount, chosenBy, type LeftOutTask } from '@reeve/task-index';
import { isQueueName, QUEUE_NAME_RULE, type TaskId } from '@reeve/tasks';
import * as z from 'zod';
import { type Caller, formatAuthor, rejectReservedQueue, requireQueue } from '../../../auth/caller.ts';
import { describeSearchRange } from '../../../console-state.ts';
import { invalidArgument } from '../../api-error.ts';
import { readFirstUse, runOnce } from '../../idempotency/idempotency-key.ts';
import { type ApiRoute, type RequestContext, route } from '../../route.ts';
import { cancelFields, retryFields } from '../../schemas/request-fields.ts';
import * as responses from '../../schemas/responses.ts';
import { filter } from '../../schemas/task-filter.ts';
import { parseTaskId } from '../../tasks/requested-task.ts';
import { restrictSearch } from '../../tasks/restrict-search.ts';

const RATE_MAX = 10_000;
/** They fit into the body of a request. */
const LISTED_IDS_MAX = 10_000;

const order = z
  .strictObject({
    do: z.enum(['retry', 'cancel', 'move', 'delete']).describe('Action to apply.'),
    to: z
      .string()
      .refine(isQueueName, `must be ${QUEUE_NAME_RULE}`)
      .optional()
      .describe('Target queue. Required for "move".'),
    filter,
    upTo: z
      .int()
      .min(0)
      .optional()
      .describe('The "upTo" of a dry run. Tasks submitted, retried or finished after this time are not changed.'),
    taskIds: z
      .array(z.string())
      .max(LISTED_IDS_MAX)
      .optional()
      .describe('The "taskIds" of a dry run. Tasks that have begun to match since then are not changed.'),
    once: z.literal('too').optional().describe('Also retry at-most-once tasks.'),
    perSecond: z.int().min(1).max(RATE_MAX).optional().describe('Maximum number of tasks to change per second.'),
    limit: z
      .int()
      .min(1)
      .optional()
      .describe(
        'Change only this many tasks, newest first. A retry prefers the tasks that have gone longest without one.',
      ),
    reason: z.string().max(500).optional().describe('Cancellation reason.'),
    ...cancelFields,
    ...retryFields,
    force: z
      .boolean()
      .optional()
      .describe(
        'For a cancellation, skip clean-up steps. For a retry, repeat work although its undo has not completed.',
      ),
    dryRun: z.boolean().optional().describe('Count the matching tasks without changing them.'),
    listIds: z
      .boolean()
      .optional()
      .describe('With "dryRun", also return the "taskIds", unless there are more than 10,000.'),
  })
  .meta({ id: 'ChangeRequest' });

export const CHANGE_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'POST',
    path: '/tasks/change',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'changeTasks',
    summary: 'Retry, cancel, move or delete tasks in bulk',
    description:
      'With `dryRun`, returns a preview as JSON. Otherwise streams progress as JSON lines; closing the connection stops the change. A deletion that misses the archive fails with status 503, or with a last line that has a `problem`.',
    body: order,
    response: responses.changePreview,
    lineResponse: responses.changeLine,
    about: ({ body }) => (body.dryRun === true ? undefined : describeOrder(body)),
    run: async (context) => {
      const { state, caller, body, signal } = context;
      if (body.do === 'move') checkTarget(caller, body.to);
      checkOptions(body);
      const { dryRun, listIds, taskIds: listed, limit: _, filter: requested, ...order } = body;
      const filter = await restrictSearch(context, requested);
      // A repeated request keeps its first cut-off, so a task that has failed again since then is not retried twice.
      const upTo = body.upTo ?? (dryRun === true ? Date.now() : await readFirstUse(context));
      const choice = { ...order, filter, upTo };
      const { index, watcher } = state;
      const loading = (await watcher.catchUp(signal))
        ? {}
        : { reading: { tasks: index.unreadTasks + index.countSuspects() } };
      if (body.do === 'delete' && dryRun !== true && loading.reading) throw stillLoadingError();
      const chosen = chosenBy(choice);
      const includeOnce = body.once !== undefined;
      const counted = dryRun === true ? new ChangeCount(choice).add(index.rows) : undefined;
      const session = getSession(state.reeve);
      const scope =
        body.do === 'retry' ? new RetryScope(session, { ...order, chosen, includeOnce }).add(index) : undefined;
      const isCountOnly = dryRun === true && !listIds && (body.do === 'cancel' || body.do === 'move');
      const live = isCountOnly ? [] : index.ids(chosen);
      const leftOut = (await scope?.findLeftOut(live, signal)) ?? new Map<TaskId, LeftOutTask>();
      const archived: TaskId[] = [];
      const collected = dryRun && !listIds ? undefined : { add: (taskId: TaskId) => void archived.push(taskId) };
      const matches = { chosen, live, counted, taskIds: collected };
      const inHistory = body.do === 'delete' ? await addArchivedMatches(session, matches, signal) : {};
      const partial = { ...inHistory, ...loading, ...describeSearchRange(state, filter) };
      const listMatches = () => live.filter((taskId) => !leftOut.has(taskId)).concat(archived);
      if (counted !== undefined) {
        if (scope !== undefined) counted.dropUnmatchedOnce(await scope.countUnmatchedOnce(signal));
        const { counts } = counted.leaveOut(leftOut);
        const unselected = scope && (await countArchivedMatches(session, chosen, signal));
        return {
          ...counts,
          upTo,
          ...(listIds && counts.tasks <= LISTED_IDS_MAX && { taskIds: listMatches() }),
          ...partial,
          ...unselected,
          ...(scope?.warning && { warning: scope.warning }),
        };
      }
      const tasks = {
        taskIds: await applyLimit(context, choice, keepListed(listMatches(), listed)),
        finishedUntil: chosen.finishedUntil,
        queuedUntil: upTo,
        stillFitting: createRecheck(session, choice, index.rows.releases),
        scope,
        ...inHistory,
      };
      const fields = { ...partial, ...(body.limit === 1 && { taskId: tasks.taskIds[0] }) };
      const lines = applyChange(context, { ...order, ...tasks });
      // This deletion is bound to fail, and a streamed response would have the status 200.
      if (inHistory.incomplete !== undefined) await Array.fromAsync(lines);
      return withFields(lines, fields);
    },
  }),
];

function keepListed(taskIds: readonly TaskId[], listed: readonly string[] | undefined): readonly TaskId[] {
  const only = new Set(listed?.map(parseTaskId));
  return listed === undefined ? taskIds : taskIds.filter((taskId) => only.has(taskId));
}

/** A deletion that reaches only the indexed tasks would pass for a complete one. */
function stillLoadingError(): ReeveError {
  const advice = 'Repeat the request later, or use "reeve tasks delete", which needs no index.';
  return new ReeveError(
    { code: 'not_initialised', advice },
    'The console is still loading tasks, so it has deleted none.',
  );
}

/** Leaves the reason out of the audit log: it is stored with the tasks, and must disappear when they are deleted. */
function describeOrder({ dryRun: _, upTo: __, reason: ___, taskIds: ____, ...rest }: z.infer<typeof order>) {
  return rest;
}

/** Records each step. The entry of the request precedes them, so a change that ends early gets another, with its counts. */
async function* applyChange(
  { state, caller, call, body, signal }: RequestContext<unknown, z.infer<typeof order>>,
  change: Omit<Parameters<typeof changeTasks>[1], 'by' | 'audit'>,
) {
  const tasks = change.taskIds.length;
  let [done, handled] = [0, 0];
  const audit: ChangeOrder['audit'] = (step) => {
    if (step.outcome === undefined) done += step.taskIds?.length ?? 0;
    return state.audit.note({ ...step, caller, call });
  };
  try {
    for await (const line of changeTasks(
      getSession(state.reeve),
      { ...change, by: formatAuthor(caller), audit },
      { signal },
    )) {
      handled = line.done + line.skipped + line.failed;
      yield line;
    }
  } finally {
    if (handled < tasks) {
      const about = { done, tasks, ...describeOrder(body) };
      await state.audit.note({
        caller,
        call,
        action: `tasks.${body.do}`,
        outcome: 'unknown',
        reason: 'stopped',
        about,
      });
      state.shared.forget('audit');
    }
  }
}

/** Where the first request with an idempotency key has stopped. */
interface LimitEnd {
  readonly oldest?: TaskId;
  /** For a retry, which does not go by age alone: the number of matches that it has not taken. */
  readonly untaken?: number;
}

/** Applies the limit. A repeated request takes no further tasks in place of those that the first one has changed. */
async function applyLimit(
  context: RequestContext<unknown, z.infer<typeof order>>,
  choice: ChangeChoice,
  taskIds: readonly TaskId[],
): Promise<readonly TaskId[]> {
  const { state, body, signal } = context;
  const { limit } = body;
  if (limit === undefined) return taskIds;
  const take = (count: number) =>
    takeLimited(getSession(state.reeve), taskIds.toSorted().reverse(), { ...body, choice, limit: count, signal });
  const taken = await take(limit);
  const untaken = taskIds.length - taken.length;
  // The repeat continues the change, so it keeps its audit entry.
  const end: LimitEnd = await runOnce({ ...context, onReplay: () => {} }, async () =>
    body.do === 'retry' ? { untaken } : { oldest: taken.at(-1) },
  );
  if (end.untaken !== undefined)
    return end.untaken <= untaken ? taken : take(Math.max(0, taskIds.length - end.untaken));
  const { oldest } = end;
  return oldest === undefined ? [] : taken.filter((taskId) => taskId >= oldest);
}

async function* withFields<Line, Fields>(lines: AsyncIterable<Line>, fields: Fields): AsyncGenerator<Line & Fields> {
  for await (const line of lines) yield { ...line, ...fields };
}

/** @throws ApiError `invalid_argument` for an option of another action */
function checkOptions(body: z.infer<typeof order>): void {
  if (body.dryRun ? body.taskIds : body.listIds)
    throw invalidArgument('"listIds" requires "dryRun", and "taskIds" cannot be combined with it.');
  const own: Readonly<Record<string, object>> = { cancel: cancelFields, retry: retryFields };
  for (const [action, fields] of Object.entries(own)) {
    const option = Object.keys(fields).find(
      (name) => body[name as keyof typeof body] && !(name in (own[body.do] ?? {})),
    );
    if (option !== undefined) throw invalidArgument(`"${option}" requires "do": "${action}".`, 'Remove it.');
  }
}

/** @throws ApiError `invalid_argument`, `not_allowed` */
function checkTarget(caller: Caller, to: string | undefined): void {
  if (to === undefined) {
    const advice = 'Add "to": "QUEUE".';
    throw invalidArgument('A move requires a target queue.', advice);
  }
  rejectReservedQueue(to);
  requireQueue(caller, to);
}
