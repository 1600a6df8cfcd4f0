import { getSession, handlersOf, pauseTasks, readHandlerPauses, resumeTasks } from '@reeve/sdk/following';
import * as z from 'zod';
import * as answers from './answers.ts';
import { authorOf } from './caller.ts';
import { pausedSetting } from './paused-setting.ts';
import { type ApiRoute, route } from './route.ts';

const settings = z.strictObject({ paused: pausedSetting });

/** The functions that run tasks. */
export const HANDLER_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/handlers',
    may: 'read',
    summary: 'The handlers that workers have loaded, and those that are paused',
    answer: answers.handlers,
    run: async ({ state }) => {
      const { workers, handlerPauses } = (await state.looks.surroundings.get()).value;
      return { handlers: handlersOf(workers, handlerPauses) };
    },
  }),
  route({
    method: 'PATCH',
    path: '/handlers/{name}',
    may: 'operate',
    summary: 'Pauses a handler, or lets it go on: running tasks do in any case, and new ones may be submitted',
    body: settings,
    answer: answers.handlerSettings,
    about: ({ params: { name }, body }) => ({ handler: name, ...body }),
    run: async ({ state, caller, params: { name: handler = '' }, body: { paused }, signal }) => {
      const { link, layout } = getSession(state.reeve);
      const settled = await link.run(
        async (client, request) => {
          const change = { of: { handler }, by: authorOf(caller), ...request };
          if (paused === false) await resumeTasks(client, layout, change);
          else await pauseTasks(client, layout, { ...change, reason: paused.reason });
          const pause = (await readHandlerPauses(client, layout, request)).get(handler);
          return { handler, ...(pause && { paused: pause }) };
        },
        { signal },
      );
      state.looks.surroundings.expire();
      state.overview.expire();
      return settled;
    },
  }),
];
