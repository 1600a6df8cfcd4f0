import { ignoreCodes } from '@reeve/base';
import type { TaskId } from '@reeve/sdk';
import { ReeveError } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { ANY_SIGNAL, countTasks, type IndexFilter, selectTimeline, type TaskIndex } from '@reeve/task-index';
import { TaskStore } from '@reeve/task-store';
import * as z from 'zod';
import { restrictFilter } from '../../../auth/caller.ts';
import { hideForeignErrors } from '../../../auth/foreign-errors.ts';
import { describeLoading, describeSearchRange } from '../../../console-state.ts';
import { maskedField, showTask } from '../../../sensitive/reveal.ts';
import { excerpt } from '../../excerpt.ts';
import { type ApiRoute, route } from '../../route.ts';
import { countParameter } from '../../schemas/request-fields.ts';
import { taskReport } from '../../schemas/responses.ts';
import * as responses from '../../schemas/run-responses.ts';
import { filterFields } from '../../schemas/task-filter.ts';
import { archivedField, countWithArchived } from '../../tasks/archived-counts.ts';
import { findArchived, indexArchivedChildren } from '../../tasks/archived-tasks.ts';
import { previewWork } from '../../tasks/payload-preview.ts';
import { parseTaskId, readRequestedTask } from '../../tasks/requested-task.ts';
import { restrictSearch } from '../../tasks/restrict-search.ts';
import { toTaskSummary } from '../../tasks/task-summary.ts';

const CHILDREN_DEFAULT = 50;
const CHILDREN_MAX = 1_000;
/** Each preview reads a whole spec, which may have 256 KiB. */
const PREVIEWS_MAX = 50;

/** Read-only views of tasks, for the task list and the run page. */
export const TASK_VIEW_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/tasks/counts',
    may: 'read',
    enforcesQueues: true,
    operationId: 'countTasksByPhase',
    summary: 'Count tasks by state, and waiting tasks by phase',
    description: 'Leaves out archived tasks, unless `archived` is set.',
    query: z.strictObject({ ...filterFields, archived: archivedField }),
    response: responses.taskCounts,
    run: async (context) => {
      const { state } = context;
      const { archived, ...requested } = context.query;
      const [filter, now] = [await restrictSearch(context, requested), Date.now()];
      const counts = archived
        ? await countWithArchived(context, filter, now)
        : countTasks(state.index.rows, filter, now);
      const awaiting = { ...filter, awaitingSignal: filter.awaitingSignal ?? [ANY_SIGNAL] };
      const awaitingSignal = counts.phases.sleeping === 0 ? 0 : countTasks(state.index.rows, awaiting, now).tasks;
      return { ...counts, awaitingSignal, ...describeLoading(state), ...describeSearchRange(state, filter) };
    },
  }),
  route({
    method: 'GET',
    path: '/tasks/previews',
    may: 'payloads',
    enforcesQueues: true,
    operationId: 'previewTasks',
    summary: 'Get one-line previews of payloads',
    query: z.strictObject({
      id: z
        .union([z.string(), z.array(z.string()).max(PREVIEWS_MAX)])
        .transform((given) => [given].flat().map(parseTaskId))
        .describe(`Task id. Repeat it for up to ${PREVIEWS_MAX} tasks.`),
    }),
    response: responses.taskPreviews,
    run: async (context) => {
      const { state, caller, signal } = context;
      const { id } = context.query;
      const { connection, layout } = getSession(state.reeve);
      const specs = await connection.run((client, request) => new TaskStore(client, layout).readSpecs(id, request), {
        signal,
      });
      const live = specs.flatMap((spec, at) => (spec.kind === 'found' ? [{ taskId: id[at], spec: spec.value }] : []));
      const { runs } = await findArchived(
        context,
        id.filter((_, at) => specs[at]?.kind === 'missing'),
      );
      const visible = [...live, ...runs].filter(({ spec }) => caller.queues?.includes(spec.queue) ?? true);
      const sensitive = await state.sensitive.current();
      const previews = visible.map(({ taskId, spec }) => [taskId, previewWork(spec, sensitive.findMasks(spec))]);
      return { previews: Object.fromEntries(previews) };
    },
  }),
  route({
    method: 'GET',
    path: '/tasks/{id}/children',
    may: 'read',
    enforcesQueues: true,
    operationId: 'listChildren',
    summary: 'List the children of a task, failed ones first',
    description: 'To page through all children, use `GET /tasks?parent=ID`.',
    query: z.strictObject({
      state: filterFields.state,
      phase: filterFields.phase,
      step: z.string().min(1).max(256).optional().describe('Only the tasks of this workflow step.'),
      limit: countParameter(CHILDREN_MAX).default(CHILDREN_DEFAULT).describe('Maximum number of children.'),
    }),
    response: responses.taskChildren,
    run: async (context) => {
      const { state, caller, params } = context;
      const { step, limit, ...wanted } = context.query;
      const parent = parseTaskId(params.id);
      const isLive = state.index.get(parent) !== undefined;
      const index = (isLive ? undefined : await indexArchivedChildren(context, parent)) ?? state.index;
      const tag = step === undefined ? undefined : { name: findStepTag(index, parent, step), value: step };
      const all = restrictFilter<IndexFilter>(caller, { parent: [parent], tag: tag && { [tag.name]: [tag.value] } });
      const { tasks, ...span } = selectTimeline(index.rows, { ...all, ...wanted }, limit);
      const children = tasks.map((task) => ({ ...toTaskSummary(task), dueAt: task.dueAt }));
      return {
        children: await hideForeignErrors(context, children, ({ taskId }) => taskId),
        counts: countTasks(index.rows, all, Date.now()),
        ...span,
        filter: { parent, ...(tag && { [`tag.${tag.name}`]: tag.value }) },
        ...describeLoading(state),
        ...describeSearchRange(state, all),
      };
    },
  }),
  route({
    method: 'GET',
    path: '/tasks/find',
    may: 'read',
    enforcesQueues: true,
    operationId: 'findTask',
    summary: 'Get the task that last took a deduplication key',
    description: 'Requires exactly one of `handler`, `workflow` and `scope`. History is not searched.',
    query: z.strictObject({
      unique: z.string().describe('Key of the "unique" or "debounce" option.'),
      handler: z.string().optional().describe('Handler of the task.'),
      workflow: z.string().optional().describe('Name of the workflow.'),
      scope: z
        .enum(['all', 'commands'])
        .optional()
        .describe('"all" for a key with that scope, "commands" for a command.'),
      ...maskedField,
    }),
    response: taskReport,
    run: async (context) => {
      const { state, signal } = context;
      const { masked: _, view: __, ...query } = context.query;
      const task = await state.reeve.find(query, { signal });
      // Deduplication keys can be guessed, so an API key must not learn of those in other queues.
      const report =
        task &&
        (await readRequestedTask({ ...context, params: { id: task.taskId } }).catch(ignoreCodes('not_allowed')));
      if (report === undefined)
        throw new ReeveError({ code: 'task_unknown' }, `No task has the deduplication key "${excerpt(query.unique)}".`);
      return showTask(context, report);
    },
  }),
];

/** A workflow whose steps have a `step` tag of their own marks its tasks with `reeve.step`. */
function findStepTag(index: TaskIndex, parent: TaskId, step: string): string {
  return index.ids({ parent: [parent], tag: { 'reeve.step': [step] } }, 1).length > 0 ? 'reeve.step' : 'step';
}
