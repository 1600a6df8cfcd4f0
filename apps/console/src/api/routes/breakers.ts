import { checkBreakerPolicy, checkBreakerTarget, closeBreaker, removeBreaker, setBreaker } from '@reeve/sdk/following';
import * as z from 'zod';
import { changeSettings } from '../change-settings.ts';
import { type ApiRoute, route } from '../route.ts';

const target = { kind: z.enum(['handler', 'key']), name: z.string() };

const breaker = z.object({ ...target, failures: z.int(), backoffMs: z.int(), backoffMaxMs: z.int() });

const openBreaker = z.object({
  ...target,
  since: z.number().describe('When it opened.'),
  probeAt: z.number().describe('The earliest start of the next probe.'),
  failedProbes: z.int(),
  probe: z.object({ taskId: z.string(), at: z.number() }).optional().describe('The probe in flight.'),
});

export const BREAKER_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/breakers',
    may: 'read',
    operationId: 'listBreakers',
    summary: 'List the circuit breakers of handlers and keys',
    description: '`open` is empty while a breaker is closed. That of a key family lists each key for which it is open.',
    response: z.object({ breakers: z.array(breaker.extend({ open: z.array(openBreaker) })) }),
    run: async ({ state, signal }) => ({ breakers: await state.reeve.breakers.list({ signal }) }),
  }),
  route({
    method: 'PUT',
    path: '/breakers/{kind}/{name}',
    may: 'operate',
    operationId: 'setBreaker',
    summary: 'Set the circuit breaker of a handler, a key or a key family',
    description: 'After several failures in a row, its tasks wait without using retries until a probe succeeds.',
    body: z.strictObject({
      failures: z.int().optional().describe('How many different tasks have to fail in a row. Default: 5.'),
      backoffMs: z.int().optional().describe('The wait before the first probe, which doubles. Default: 5000.'),
      backoffMaxMs: z.int().optional().describe('The longest wait between two probes. Default: 60000.'),
    }),
    response: breaker,
    about: ({ params, body }) => ({ ...params, ...body }),
    run: async (context) => {
      const { params, body } = context;
      const policy = checkBreakerPolicy({ ...body, backoff: body.backoffMs, backoffMax: body.backoffMaxMs });
      const target = checkBreakerTarget(params);
      await changeSettings(context, (client, layout, change) =>
        setBreaker(client, layout, { ...change, target, policy }),
      );
      return { ...target, ...policy };
    },
  }),
  route({
    method: 'POST',
    path: '/breakers/{kind}/{name}/close',
    may: 'operate',
    operationId: 'closeBreaker',
    summary: 'Close a circuit breaker without waiting for a probe',
    body: z.strictObject({}),
    response: z.object({ ...target, closed: z.int().describe('How many were open. A key family may have several.') }),
    run: (context) =>
      changeSettings(context, async (client, layout, { by: _, ...request }) => {
        const target = checkBreakerTarget(context.params);
        return { ...target, closed: await closeBreaker(client, layout, { ...request, target }) };
      }),
  }),
  route({
    method: 'DELETE',
    path: '/breakers/{kind}/{name}',
    may: 'operate',
    operationId: 'removeBreaker',
    summary: 'Remove a circuit breaker',
    description: 'A key then has that of its family.',
    response: z.object({ ...target, removed: z.boolean().describe('False if there was no such breaker.') }),
    run: (context) =>
      changeSettings(context, async (client, layout, change) => {
        const target = checkBreakerTarget(context.params);
        return { ...target, removed: await removeBreaker(client, layout, { ...change, target }) };
      }),
  }),
];
