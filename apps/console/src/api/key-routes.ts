import { getSession, limitKeys, readKeyLimits } from '@reeve/sdk/following';
import { findKeyLimit, isLimitKey, toLimitSetting } from '@reeve/tasks';
import * as z from 'zod';
import { KEYS_SHOWN_MAX } from '../following/limited-keys.ts';
import * as answers from './answers.ts';
import { ApiError } from './api-error.ts';
import { authorOf } from './caller.ts';
import { limitSetting } from './limit-setting.ts';
import { type ApiRoute, route } from './route.ts';

const SHOWN = 100;

/** The keys that limit how many tasks run at the same time. */
export const KEY_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/keys',
    may: 'read',
    summary: 'The keys that limit how many tasks run at the same time, the fullest first',
    query: z.strictObject({ limit: z.coerce.number().int().min(1).max(KEYS_SHOWN_MAX).default(SHOWN) }),
    answer: answers.limitedKeys,
    run: async ({ state, query: { limit } }) => {
      const { value } = await state.looks.limitedKeys.get();
      return { ...value, keys: value.keys.slice(0, limit) };
    },
  }),
  route({
    method: 'PATCH',
    path: '/keys/{name}',
    may: 'operate',
    summary: 'Limits how many tasks with one key run at the same time, or with each key of a family',
    body: z.strictObject({
      limit: limitSetting.meta({ description: '"false": no limit of its own; a key then has that of its family' }),
    }),
    answer: answers.keyLimit,
    about: ({ params: { name }, body }) => ({ key: name, ...body }),
    run: async ({ state, caller, params: { name = '' }, body: { limit }, signal }) => {
      const setting = settingFor(name);
      const { link, layout } = getSession(state.reeve);
      const limits = await link.run(
        async (client, request) => {
          const change = { setting, limit: limit === false ? ('none' as const) : limit, by: authorOf(caller) };
          await limitKeys(client, layout, { ...change, ...request });
          return readKeyLimits(client, layout, request);
        },
        { signal },
      );
      state.looks.limitedKeys.expire();
      const holds = findKeyLimit(name.includes(':') ? name : `${name}:`, limits);
      return { key: name, ...(holds !== undefined && { limit: holds }) };
    },
  }),
];

/** @throws ApiError `invalid_argument` where no setting can limit such a key */
function settingFor(name: string): string {
  const setting = toLimitSetting(name);
  if (setting !== undefined && isLimitKey(name.includes(':') ? name : `${name}:any`)) return setting;
  const advice = 'Say customer for all keys of a family, or customer:42 for one: letters, digits, ".", "_", "-".';
  throw new ApiError({ code: 'invalid_argument', advice }, `no setting limits keys called ${name}`);
}
