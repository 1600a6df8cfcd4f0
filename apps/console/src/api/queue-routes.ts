import type { Coordination } from '@reeve/client';
import {
  getSession,
  limitQueue,
  pauseTasks,
  type QueueChange,
  readQueueLateness,
  readQueueLimits,
  readQueuePauses,
  resumeTasks,
  setQueueLateness,
} from '@reeve/sdk/following';
import { isQueueName, type Layout, QUEUE_NAME_RULE } from '@reeve/tasks';
import * as z from 'zod';
import * as answers from './answers.ts';
import { ApiError } from './api-error.ts';
import { authorOf, requireQueue } from './caller.ts';
import { limitSetting } from './limit-setting.ts';
import { pausedSetting } from './paused-setting.ts';
import { type ApiRoute, route } from './route.ts';

/** Ten years, as for all durations. */
const LATE_MS_MAX = 3650 * 24 * 3_600_000;
const LATE_RULE = 'must be milliseconds, at least 1, or false';

const settings = z
  .strictObject({
    paused: pausedSetting.optional(),
    limit: limitSetting
      .optional()
      .meta({ description: 'how many of its tasks run at the same time; "false": as many as workers have room for' }),
    lateMs: z
      .union([z.int().min(1).max(LATE_MS_MAX), z.literal(false)], LATE_RULE)
      .optional()
      .meta({
        description: 'how long its oldest task may wait before that is a problem; "false": 5 minutes, as for any queue',
      }),
  })
  .refine(
    (settings) => Object.values(settings).some((value) => value !== undefined),
    'say "paused", "limit", "lateMs" or several of them',
  );

/** The queues in which tasks wait. */
export const QUEUE_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/queues',
    may: 'read',
    queues: 'kept',
    summary: 'The queues with tasks that wait or run, and those that are paused, limited or may be late',
    answer: answers.queues,
    run: async ({ state, caller }) => {
      const { queues } = (await state.overview.get()).value;
      return { queues: queues.filter(({ queue }) => caller.queues?.includes(queue) ?? true) };
    },
  }),
  route({
    method: 'PATCH',
    path: '/queues/{name}',
    may: 'operate',
    queues: 'kept',
    summary:
      'Pauses a queue, limits it, says when it is late, or lets it go on: running tasks do in any case, and new ones may be submitted',
    body: settings,
    answer: answers.queueSettings,
    about: ({ params: { name }, body }) => ({ queue: name, ...body }),
    run: async ({ state, caller, params: { name: queue = '' }, body, signal }) => {
      if (!isQueueName(queue)) throw new ApiError({ code: 'invalid_argument' }, `a queue is called ${QUEUE_NAME_RULE}`);
      requireQueue(caller, queue);
      const { link, layout } = getSession(state.reeve);
      const by = authorOf(caller);
      const settled = await link.run(
        (client, request) => changeQueue({ client, layout }, { queue, by, ...request }, body),
        { signal },
      );
      state.looks.surroundings.expire();
      state.overview.expire();
      return settled;
    },
  }),
];

interface Place {
  readonly client: Coordination;
  readonly layout: Layout;
}

/** Changes what is asked for, and says what holds then. */
async function changeQueue(
  { client, layout }: Place,
  change: QueueChange,
  { paused, limit, lateMs }: z.infer<typeof settings>,
) {
  if (lateMs !== undefined)
    await setQueueLateness(client, layout, { ...change, lateMs: lateMs === false ? 'none' : lateMs });
  if (limit !== undefined) await limitQueue(client, layout, { ...change, limit: limit === false ? 'none' : limit });
  const { queue, by, ...request } = change;
  const asked = { of: { queue }, by, ...request };
  if (paused === false) await resumeTasks(client, layout, asked);
  else if (paused !== undefined) await pauseTasks(client, layout, { ...asked, reason: paused.reason });
  const [limits, lateness, pauses] = await Promise.all([
    readQueueLimits(client, layout, request),
    readQueueLateness(client, layout, request),
    readQueuePauses(client, layout, request),
  ]);
  const [held, late, pause] = [limits.get(queue), lateness.get(queue), pauses.get(queue)];
  return {
    queue,
    ...(held !== undefined && { limit: held }),
    ...(late !== undefined && { lateMs: late }),
    ...(pause && { paused: pause }),
  };
}
