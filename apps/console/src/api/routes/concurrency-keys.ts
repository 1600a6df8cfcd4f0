import { getSession, limitKeys, readKeyLimits } from '@reeve/sdk/following';
import { findKeyLimit, isLimitKey, LIMIT_NAME_ADVICE, toLimitSetting } from '@reeve/tasks';
import * as z from 'zod';
import { formatAuthor } from '../../auth/caller.ts';
import { KEYS_SHOWN_MAX } from '../../cache/limited-keys.ts';
import { ApiError } from '../api-error.ts';
import { excerpt } from '../excerpt.ts';
import { type ApiRoute, route } from '../route.ts';
import { limitField } from '../schemas/limit-field.ts';
import * as responses from '../schemas/responses.ts';

const DEFAULT_LIMIT = 100;

export const KEY_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/keys',
    may: 'read',
    operationId: 'listConcurrencyKeys',
    summary: 'List concurrency keys and their limits, fullest first',
    query: z.strictObject({
      limit: z.coerce
        .number()
        .int()
        .min(1)
        .max(KEYS_SHOWN_MAX)
        .default(DEFAULT_LIMIT)
        .describe('Maximum number of keys to return.'),
    }),
    response: responses.limitedKeys,
    run: async ({ state, query: { limit } }) => {
      const { value } = await state.caches.limitedKeys.get();
      return { ...value, keys: value.keys.slice(0, limit) };
    },
  }),
  route({
    method: 'PATCH',
    path: '/keys/{name}',
    may: 'operate',
    operationId: 'updateConcurrencyKey',
    summary: 'Set the limit of a concurrency key or of a key family',
    body: z.strictObject({
      limit: limitField.meta({
        description:
          'Maximum number of concurrent tasks per key. false removes the limit; a key then inherits the limit of its family.',
      }),
    }),
    response: responses.keyLimit,
    about: ({ params: { name }, body }) => ({ key: name, ...body }),
    run: async ({ state, caller, params: { name = '' }, body: { limit }, signal }) => {
      const setting = requireSetting(name);
      const { connection, layout } = getSession(state.reeve);
      const limits = await connection.run(
        async (client, request) => {
          const change = {
            name,
            setting,
            limit: limit === false ? ('none' as const) : limit,
            by: formatAuthor(caller),
          };
          await limitKeys(client, layout, { ...change, ...request });
          return readKeyLimits(client, layout, request);
        },
        { signal },
      );
      state.caches.limitedKeys.expire();
      const effective = findKeyLimit(name.includes(':') ? name : `${name}:`, limits);
      return { key: name, ...(effective !== undefined && { limit: effective }) };
    },
  }),
];

/** @throws ApiError `invalid_argument` if the name cannot be expressed as a config key */
function requireSetting(name: string): string {
  const setting = toLimitSetting(name);
  if (setting !== undefined && isLimitKey(name.includes(':') ? name : `${name}:any`)) return setting;
  throw new ApiError(
    { code: 'invalid_argument', advice: LIMIT_NAME_ADVICE },
    `Invalid concurrency key "${excerpt(name)}".`,
  );
}
