import { limitKeys, readKeyLimits } from '@reeve/sdk/following';
import { findKeyLimit, isLimitKey, LIMIT_NAME_ADVICE, toLimitSetting } from '@reeve/tasks';
import * as z from 'zod';
import { KEYS_SHOWN_MAX } from '../../cache/limited-keys.ts';
import { invalidArgument } from '../api-error.ts';
import { changeSettings } from '../change-settings.ts';
import { excerpt } from '../excerpt.ts';
import { type ApiRoute, route } from '../route.ts';
import { countParameter, limitField } from '../schemas/request-fields.ts';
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
      limit: countParameter(KEYS_SHOWN_MAX).default(DEFAULT_LIMIT).describe('Maximum number of keys to return.'),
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
      limit: limitField.describe(
        'Maximum number of concurrent tasks per key. false removes the limit; a key then inherits the limit of its family.',
      ),
    }),
    response: responses.keyLimit,
    about: ({ params: { name }, body }) => ({ key: name, ...body }),
    run: async (context) => {
      const { name = '' } = context.params;
      const { limit } = context.body;
      const setting = requireSetting(name);
      const limits = await changeSettings(context, async (client, layout, change) => {
        await limitKeys(client, layout, { ...change, name, setting, limit: limit === false ? 'none' : limit });
        return readKeyLimits(client, layout, change);
      });
      return { key: name, limit: findKeyLimit(name.includes(':') ? name : `${name}:`, limits) };
    },
  }),
];

/** @throws ApiError `invalid_argument` if the name cannot be expressed as a config key */
function requireSetting(name: string): string {
  const setting = toLimitSetting(name);
  if (setting !== undefined && isLimitKey(name.includes(':') ? name : `${name}:any`)) return setting;
  throw invalidArgument(`Invalid concurrency key "${excerpt(name)}".`, LIMIT_NAME_ADVICE);
}
