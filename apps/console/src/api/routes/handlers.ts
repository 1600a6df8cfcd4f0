import { handlersOf, pauseTasks, readHandlerPauses, resumeTasks } from '@reeve/sdk/following';
import * as z from 'zod';
import { changeSettings } from '../change-settings.ts';
import { type ApiRoute, route } from '../route.ts';
import { pausedField } from '../schemas/request-fields.ts';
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
    run: (context) =>
      changeSettings(context, async (client, layout, change) => {
        const { name: handler = '' } = context.params;
        const { paused } = context.body;
        if (paused === false) await resumeTasks(client, layout, { ...change, of: { handler } });
        else await pauseTasks(client, layout, { ...change, of: { handler }, reason: paused.reason });
        return { handler, paused: (await readHandlerPauses(client, layout, change)).get(handler) };
      }),
  }),
];
