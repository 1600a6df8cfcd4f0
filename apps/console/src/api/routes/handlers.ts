import { getSession, handlersOf, pauseTasks, readHandlerPauses, resumeTasks } from '@reeve/sdk/following';
import * as z from 'zod';
import { formatAuthor } from '../../auth/caller.ts';
import { type ApiRoute, route } from '../route.ts';
import { pausedField } from '../schemas/paused-field.ts';
import * as responses from '../schemas/responses.ts';

const settings = z.strictObject({ paused: pausedField });

export const HANDLER_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/handlers',
    may: 'read',
    operationId: 'listHandlers',
    summary: 'List loaded and paused handlers',
    response: responses.handlers,
    run: async ({ state }) => {
      const { workers, handlerPauses } = (await state.caches.membership.get()).value;
      return { handlers: handlersOf(workers, handlerPauses) };
    },
  }),
  route({
    method: 'PATCH',
    path: '/handlers/{name}',
    may: 'operate',
    operationId: 'updateHandler',
    summary: 'Pause or resume a handler',
    description: 'While a handler is paused, its running tasks continue and new tasks can be submitted.',
    body: settings,
    response: responses.handlerSettings,
    about: ({ params: { name }, body }) => ({ handler: name, ...body }),
    run: async ({ state, caller, params: { name: handler = '' }, body: { paused }, signal }) => {
      const { connection, layout } = getSession(state.reeve);
      const updated = await connection.run(
        async (client, request) => {
          const change = { of: { handler }, by: formatAuthor(caller), ...request };
          if (paused === false) await resumeTasks(client, layout, change);
          else await pauseTasks(client, layout, { ...change, reason: paused.reason });
          const pause = (await readHandlerPauses(client, layout, request)).get(handler);
          return { handler, ...(pause && { paused: pause }) };
        },
        { signal },
      );
      state.caches.membership.expire();
      state.overview.expire();
      return updated;
    },
  }),
];
