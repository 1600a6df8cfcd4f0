import { checkRate, checkRateTarget, removeRateLimit, setRateLimit } from '@reeve/sdk/following';
import type { RateChange } from '@reeve/sdk-core/settings/rate-settings';
import type { RateTarget } from '@reeve/tasks';
import * as z from 'zod';
import { type Caller, describeCaller, requireQueue } from '../../auth/caller.ts';
import type { ConsoleState } from '../../console-state.ts';
import { invalidArgument, notAllowed } from '../api-error.ts';
import { changeSettings } from '../change-settings.ts';
import { excerpt } from '../excerpt.ts';
import { readShared, SHARED_HEADER } from '../freshness.ts';
import { requireRevision, revisionField, toRevision } from '../revision.ts';
import type { RequestContext } from '../route.ts';
import { type ApiRoute, route } from '../route.ts';

const target = { kind: z.enum(['queue', 'handler', 'key']), name: z.string() };

const rateLimit = z
  .object({
    ...target,
    rate: z.string().describe('The rate as text, such as 10/s.'),
    limit: z.number().describe('Task starts, or units of cost, per period.'),
    periodMs: z.int(),
    burst: z.int().describe('How many may start at once after an idle time.'),
    revision: z.string().describe('Identifies the limit, for a conditional change.'),
  })
  .meta({ id: 'RateLimit' });

export const RATE_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/rates',
    may: 'read',
    enforcesQueues: true,
    operationId: 'listRateLimits',
    summary: 'List the rate limits of queues, handlers and keys',
    response: z.object({ rates: z.array(rateLimit) }),
    headers: SHARED_HEADER,
    run: async (context) => {
      const { queues } = context.caller;
      const all = await readShared(context, 'rates', (options) => context.state.reeve.rates.list(options));
      return {
        rates: all
          .filter(({ kind, name }) => queues === undefined || (kind === 'queue' && queues.includes(name)))
          .map((rate) => withRevision(context.state, rate)),
      };
    },
  }),
  route({
    method: 'PUT',
    path: '/rates/{kind}/{name}',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'setRateLimit',
    summary: 'Set the rate limit of a queue, a handler, a key or a key family',
    description: 'Tasks over the limit wait. The limit of a family applies to each of its keys separately.',
    body: z.strictObject({
      rate: z.string('must be a rate such as "10/s"').describe('A rate such as 10/s, 100/m, 5/30s or 1000/d.'),
      burst: z.int().min(1).optional().describe("How many may start at once. Default: one second's worth."),
      revision: revisionField('rate'),
    }),
    response: rateLimit,
    about: ({ params, body: { rate, burst } }) => ({ ...params, rate, burst }),
    run: async (context) => {
      const { state, body } = context;
      const own = { ...toChange(context), rate: checkRate(body.rate, body.burst) };
      const set = await changeSettings(context, (client, layout, change) =>
        setRateLimit(client, layout, { ...change, ...own }),
      );
      return withRevision(state, set);
    },
  }),
  route({
    method: 'DELETE',
    path: '/rates/{kind}/{name}',
    may: 'operate',
    enforcesQueues: true,
    operationId: 'removeRateLimit',
    summary: 'Remove a rate limit',
    description: 'A key then has the limit of its family.',
    body: z.strictObject({ revision: revisionField('rate') }),
    response: z.object({ ...target, removed: z.boolean().describe('False if there was no such limit.') }),
    run: async (context) => {
      const own = toChange(context);
      const removed = await changeSettings(context, (client, layout, change) =>
        removeRateLimit(client, layout, { ...change, ...own }),
      );
      return { ...own.target, removed };
    },
  }),
];

/** @throws ApiError `invalid_argument`, or `not_allowed` if the limit is outside the queues of the caller's API key */
function toTarget({ kind = '', name = '' }: Readonly<Record<string, string>>, caller: Caller): RateTarget {
  if (kind !== 'queue' && kind !== 'handler' && kind !== 'key')
    throw invalidArgument(`Invalid kind "${excerpt(kind)}": must be queue, handler or key.`);
  if (kind === 'queue') requireQueue(caller, name);
  else if (caller.queues !== undefined)
    throw notAllowed(`${describeCaller(caller)} is restricted to queues, so it cannot limit a ${kind}.`);
  return checkRateTarget({ kind, name });
}

function toChange({
  state,
  caller,
  params,
  body: { revision },
}: RequestContext<unknown, { readonly revision?: string | null }>): Omit<RateChange, 'by'> {
  const target = toTarget(params, caller);
  const check: RateChange['check'] = (limits) => {
    const current = limits[target.kind].get(target.name);
    requireRevision('rate', revision, current && toRevision(state, 'rate', current));
  };
  return { target, ...(revision !== undefined && { check }) };
}

function withRevision(state: ConsoleState, limit: object): object {
  return { ...limit, revision: toRevision(state, 'rate', limit) };
}
