import { codeOf } from '@reeve/base';
import { isQueueName, QUEUE_NAME_RULE } from '@reeve/tasks';
import * as z from 'zod';
import { formatAuthor, requireRight } from '../../auth/caller.ts';
import { RIGHTS } from '../../auth/rights.ts';
import { hashKey, isTokenName, newKey, TOKEN_NAME_RULE, type Token } from '../../auth/tokens/token-store.ts';
import { deriveApiKey, KEY_HEADER } from '../idempotency/idempotency-key.ts';
import { IDEMPOTENCY_MS } from '../idempotency/idempotency-store.ts';
import { type ApiRoute, route } from '../route.ts';
import * as responses from '../schemas/responses.ts';

const YEARS_MAX_MS = 10 * 365 * 24 * 3_600_000;
const QUEUES_MAX = 100;

const newToken = z
  .strictObject({
    name: z
      .string()
      .refine(isTokenName, `must be ${TOKEN_NAME_RULE}`)
      .describe('Unique name, recorded in the audit log.'),
    may: z
      .array(z.enum(RIGHTS))
      .min(1)
      .describe('Rights to grant. The caller must hold each of them, in all queues of the key.'),
    queues: z
      .array(z.string().refine(isQueueName, `must be ${QUEUE_NAME_RULE}`))
      .min(1)
      .max(QUEUES_MAX)
      .optional()
      .describe('Restrict the key to these queues.'),
    expiresInMs: z.int().min(1).max(YEARS_MAX_MS).optional().describe('Lifetime of the key. Default: unlimited.'),
  })
  .meta({ id: 'TokenRequest' });

export const TOKEN_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/tokens',
    may: 'admin',
    operationId: 'listTokens',
    summary: 'List API keys, without their secrets',
    response: responses.tokens,
    run: async ({ state }) => ({ tokens: (await state.tokens.list()).map(withoutHash) }),
  }),
  route({
    method: 'POST',
    path: '/tokens',
    may: 'admin',
    operationId: 'createToken',
    summary: 'Create an API key',
    description: 'Only a hash of the secret is stored. Save the `key` of the response.',
    body: newToken,
    response: responses.newToken,
    status: 201,
    about: ({ body }) => body,
    headers: KEY_HEADER,
    run: async (context) => {
      const { state, caller } = context;
      const { expiresInMs, queues, ...rest } = context.body;
      // Prevent privilege escalation.
      for (const right of rest.may) for (const queue of queues ?? [undefined]) requireRight(caller, right, queue);
      const createdAt = Date.now();
      const key = deriveApiKey(context, createdAt) ?? newKey();
      const limits = { ...(queues && { queues }), ...(expiresInMs && { expiresAt: createdAt + expiresInMs }) };
      const wanted = { ...rest, ...limits, key, createdAt, createdBy: formatAuthor(caller) };
      try {
        return { ...withoutHash(await state.tokens.change((store) => store.create(wanted))), key };
      } catch (error) {
        if (codeOf(error) !== 'token_exists') throw error;
        const known = (await state.tokens.change((store) => store.list())).find(({ name }) => name === rest.name);
        const knownKey =
          known && createdAt - known.createdAt <= IDEMPOTENCY_MS ? deriveApiKey(context, known.createdAt) : undefined;
        if (knownKey === undefined || known?.hash !== hashKey(knownKey)) throw error;
        return { ...withoutHash(known), key: knownKey };
      }
    },
  }),
  route({
    method: 'DELETE',
    path: '/tokens/{name}',
    may: 'admin',
    operationId: 'revokeToken',
    summary: 'Revoke an API key',
    description: 'Takes effect on all consoles within one second.',
    response: responses.revoked,
    run: async ({ state, params: { name = '' } }) => {
      await state.tokens.change((store) => store.revoke(name));
      return { name, done: 'revoked' };
    },
  }),
];

function withoutHash({ hash: _, ...token }: Token): Omit<Token, 'hash'> {
  return token;
}
