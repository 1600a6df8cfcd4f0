import type { Coordination } from '@reeve/client';
import {
  pauseTasks,
  type QueueChange,
  readMaxBacklogs,
  readQueueLateness,
  readQueueLimits,
  readQueuePauses,
  resumeTasks,
  updateQueue,
} from '@reeve/sdk/following';
import { countTenants } from '@reeve/task-index';
import { COUNTED_STATES, isQueueName, type Layout, QUEUE_NAME_RULE } from '@reeve/tasks';
import * as z from 'zod';
import { requireQueue } from '../../auth/caller.ts';
import { describeLoading } from '../../console-state.ts';
import { invalidArgument } from '../api-error.ts';
import { changeSettings } from '../change-settings.ts';
import { excerpt } from '../excerpt.ts';
import { readShared, SHARED_HEADER } from '../freshness.ts';
import { type ApiRoute, route } from '../route.ts';
import { limitField, pausedField } from '../schemas/request-fields.ts';
import * as responses from '../schemas/responses.ts';

/** Ten years, the limit for all durations. */
const LATE_MS_MAX = 3650 * 24 * 3_600_000;
const LATE_RULE = 'must be a positive number of milliseconds, or false';

const settings = z
  .strictObject({
    paused: pausedField.optional(),
    limit: limitField.optional().describe('Maximum number of concurrent tasks. false removes the limit.'),
    lateMs: z
      .union([z.int().min(1).max(LATE_MS_MAX), z.literal(false)], LATE_RULE)
      .optional()
      .describe(
        'Latency threshold: how long the oldest ready task may wait before a problem is reported. false restores the default of 5 minutes.',
      ),
    maxBacklog: z
      .union([z.int().min(1), z.literal(false)], 'must be a positive number of tasks, or false')
      .optional()
      .describe('Number of waiting tasks at which the queue refuses new ones. false removes the limit.'),
  })
  .refine(
    (settings) => Object.values(settings).some((value) => value !== undefined),
    'must set at least one of "paused", "limit", "lateMs" and "maxBacklog"',
  );

const queueCounts = z
  .object({
    queue: z.string(),
    waiting: z.int().describe('The sum of "ready", "delayed", "retrying" and "sleeping".'),
    ...Object.fromEntries(COUNTED_STATES.map((state) => [state, z.int()])),
    counts: z.enum(['exact', 'estimated']).describe('"estimated" if no primary master provided the counts.'),
  })
  .meta({ id: 'QueueCounts' });

export const QUEUE_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/queues',
    may: 'read',
    enforcesQueues: true,
    operationId: 'listQueues',
    summary: 'List queues that have tasks, workers or settings',
    response: responses.queues,
    run: async ({ state, caller }) => {
      const { queues } = (await state.overview.get()).value;
      return { queues: queues.filter(({ queue }) => caller.queues?.includes(queue) ?? true) };
    },
  }),
  route({
    method: 'GET',
    path: '/queues/{name}/tenants',
    may: 'read',
    enforcesQueues: true,
    operationId: 'listQueueTenants',
    summary: 'Count the running and ready tasks of a queue by fairness key',
    headers: SHARED_HEADER,
    response: responses.tenants,
    run: async (context) => {
      const { state, caller, params } = context;
      const { name: queue = '' } = params;
      requireQueue(caller, queue);
      const count = async () => countTenants(state.index.rows, { queue: [queue] }, Date.now());
      return { ...(await readShared(context, `tenants of ${queue}`, count)), ...describeLoading(state) };
    },
  }),
  route({
    method: 'GET',
    path: '/queues/{name}/counts',
    may: 'read',
    enforcesQueues: true,
    operationId: 'countQueueTasks',
    summary: 'Count the tasks of a queue by state and phase',
    description: "Returns the counts of the primary master, which do not depend on the console's index.",
    headers: SHARED_HEADER,
    response: queueCounts,
    run: async (context) => {
      const { name: queue = '' } = context.params;
      requireQueue(context.caller, queue);
      const { queues } = context.state.reeve;
      return queueCounts.parse(
        await readShared(context, `counts of ${queue}`, (options) => queues.get(queue, options)),
      );
    },
  }),
  route({
    method: 'PATCH',
    path: '/queues/{name}',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'updateQueue',
    summary: 'Pause or resume a queue, or set its concurrency limit, latency threshold or maximum backlog',
    description: 'While a queue is paused, its running tasks continue and new tasks can be submitted.',
    body: settings,
    response: responses.queueSettings,
    about: ({ params: { name }, body }) => ({ queue: name, ...body }),
    run: async (context) => {
      const { name: queue = '' } = context.params;
      if (!isQueueName(queue))
        throw invalidArgument(`Invalid queue name "${excerpt(queue)}": must be ${QUEUE_NAME_RULE}.`);
      requireQueue(context.caller, queue);
      return changeSettings(context, (client, layout, change) =>
        changeQueue(client, layout, { ...change, queue, body: context.body }),
      );
    },
  }),
];

/** Applies the changes and returns the resulting settings. */
async function changeQueue(
  client: Coordination,
  layout: Layout,
  { body, ...change }: QueueChange & { readonly body: z.infer<typeof settings> },
) {
  const { paused, limit, lateMs, maxBacklog } = body;
  const orNone = (value: number | false | undefined) => (value === false ? 'none' : value);
  await updateQueue(client, layout, {
    ...change,
    limit: orNone(limit),
    lateMs: orNone(lateMs),
    maxBacklog: orNone(maxBacklog),
  });
  const { queue, by, ...request } = change;
  const target = { of: { queue }, by, ...request };
  if (paused === false) await resumeTasks(client, layout, target);
  else if (paused !== undefined) await pauseTasks(client, layout, { ...target, reason: paused.reason });
  const [limits, lateness, pauses, backlogs] = await Promise.all([
    readQueueLimits(client, layout, request),
    readQueueLateness(client, layout, request),
    readQueuePauses(client, layout, request),
    readMaxBacklogs(client, layout, request),
  ]);
  return {
    queue,
    maxBacklog: backlogs.get(queue),
    limit: limits.get(queue),
    lateMs: lateness.get(queue),
    paused: pauses.get(queue),
  };
}
