import { WEIGHT_MAX, WEIGHT_MIN, WEIGHT_RULE } from '@reeve/tasks';
import * as z from 'zod';
import { formatAuthor } from '../../auth/caller.ts';
import { expireSettings } from '../change-settings.ts';
import { readShared, SHARED_HEADER } from '../freshness.ts';
import { type ApiRoute, route } from '../route.ts';

const RULE = `must be ${WEIGHT_RULE}, or false`;

const tenantWeight = z.object({ fairnessKey: z.string(), weight: z.number() }).meta({ id: 'TenantWeight' });

const slotShare = z
  .object({
    queue: z.string(),
    fairnessKey: z.string().optional().describe('Absent for the tasks without a fairness key.'),
    weight: z.number(),
    running: z.int().describe('Running tasks of the tenant in this queue.'),
    total: z.int().describe('Running tasks of all tenants in this queue.'),
  })
  .meta({ id: 'SlotShare' });

export const WEIGHT_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/weights',
    may: 'read',
    operationId: 'listWeights',
    summary: 'List the weights of tenants for fair scheduling',
    description: 'A tenant that is not listed has the weight 1.',
    response: z.object({ weights: z.array(tenantWeight) }).meta({ id: 'TenantWeights' }),
    headers: SHARED_HEADER,
    run: async (context) => ({
      weights: await readShared(context, 'weights', (options) => context.state.reeve.weights.list(options)),
    }),
  }),
  route({
    method: 'PATCH',
    path: '/weights/{name}',
    may: 'operate',
    operationId: 'updateWeight',
    summary: 'Set the weight of a tenant',
    body: z.strictObject({
      weight: z
        .union([z.number().min(WEIGHT_MIN, RULE).max(WEIGHT_MAX, RULE), z.literal(false)], RULE)
        .describe('The weight of the fairness key. false restores the default of 1.'),
    }),
    response: tenantWeight,
    about: ({ params: { name }, body }) => ({ fairnessKey: name, ...body }),
    run: async ({ state, caller, params: { name: fairnessKey = '' }, body: { weight }, signal }) => {
      const options = { by: formatAuthor(caller), signal };
      const changed = weight === false ? undefined : await state.reeve.weights.set(fairnessKey, weight, options);
      if (changed === undefined) await state.reeve.weights.remove(fairnessKey, options);
      expireSettings(state);
      return changed ?? { fairnessKey, weight: 1 };
    },
  }),
  route({
    method: 'GET',
    path: '/shares',
    may: 'read',
    operationId: 'listShares',
    summary: 'List how the running tasks of each queue are divided among tenants',
    description: 'Sorted by queue, largest share first. At most 10,000 running tasks are counted.',
    response: z.object({ shares: z.array(slotShare) }).meta({ id: 'SlotShares' }),
    run: async ({ state, signal }) => ({ shares: await state.reeve.weights.shares({ signal }) }),
  }),
];
