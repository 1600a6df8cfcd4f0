import { isQueueName, QUEUE_NAME_RULE } from '@reeve/tasks';
import * as z from 'zod';
import { isTokenName, newKey, TOKEN_NAME_RULE, type Token } from '../tokens/token-store.ts';
import * as answers from './answers.ts';
import { authorOf, requireRight } from './caller.ts';
import { readFor, SHARED_HEADER } from './freshness.ts';
import { RIGHTS } from './rights.ts';
import { type ApiRoute, route } from './route.ts';

const YEARS_MAX_MS = 10 * 365 * 24 * 3_600_000;
const QUEUES_MAX = 100;

const newToken = z.strictObject({
  name: z
    .string()
    .refine(isTokenName, `must be ${TOKEN_NAME_RULE}`)
    .describe('Unique name, recorded in the audit log.'),
  may: z.array(z.enum(RIGHTS)).min(1).describe('Rights to grant. The caller must hold each of them.'),
  queues: z
    .array(z.string().refine(isQueueName, `must be ${QUEUE_NAME_RULE}`))
    .min(1)
    .max(QUEUES_MAX)
    .optional()
    .describe('Restrict the key to these queues.'),
  expiresInMs: z.int().min(1).max(YEARS_MAX_MS).optional().describe('Lifetime of the key. Default: unlimited.'),
});

export const TOKEN_ROUTES: readonly ApiRoute[] = [
  route({
    method: 'GET',
    path: '/tokens',
    may: 'admin',
    operationId: 'listTokens',
    summary: 'List API keys, without their secrets',
    answer: answers.tokens,
    run: async ({ state }) => ({ tokens: (await state.tokens.list()).map(withoutHash) }),
  }),
  route({
    method: 'GET',
    path: '/audit',
    may: 'admin',
    operationId: 'getAuditLog',
    summary: 'List recent changes made over HTTP, newest first',
    headers: SHARED_HEADER,
    answer: answers.audit,
    run: async (asked) => ({ entries: await readFor(asked, 'audit', () => asked.state.audit.read()) }),
  }),
  route({
    method: 'POST',
    path: '/tokens',
    may: 'admin',
    operationId: 'createToken',
    summary: 'Create an API key',
    description: 'Only a hash of the secret is stored. Save the `key` of the response.',
    body: newToken,
    answer: answers.newToken,
    status: 201,
    about: ({ body }) => body,
    run: async ({ state, caller, body: { expiresInMs, queues, ...rest } }) => {
      // Prevent privilege escalation.
      for (const right of rest.may) requireRight(caller, right);
      const key = newKey();
      const limits = { ...(queues && { queues }), ...(expiresInMs && { expiresAt: Date.now() + expiresInMs }) };
      const wanted = { ...rest, ...limits, key, createdBy: authorOf(caller) };
      const token = await state.tokens.change((store) => store.create(wanted));
      return { ...withoutHash(token), key };
    },
  }),
  route({
    method: 'DELETE',
    path: '/tokens/{name}',
    may: 'admin',
    operationId: 'revokeToken',
    summary: 'Revoke an API key',
    description: 'Takes effect on all consoles within one second.',
    answer: answers.revoked,
    run: async ({ state, params: { name = '' } }) => {
      await state.tokens.change((store) => store.revoke(name));
      return { name, done: 'revoked' };
    },
  }),
];

function withoutHash({ hash: _, ...token }: Token): Omit<Token, 'hash'> {
  return token;
}
