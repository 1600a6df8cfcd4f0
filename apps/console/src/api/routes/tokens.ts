import { codeOf, ignoreCodes } from '@reeve/base';
import * as z from 'zod';
import { formatAuthor, requireRight } from '../../auth/caller.ts';
import { RIGHTS } from '../../auth/rights.ts';
import { findKeyFault } from '../../auth/tokens/key-rules.ts';
import { hashKey, newKey, toSummary } from '../../auth/tokens/token-store.ts';
import { invalidArgument } from '../api-error.ts';
import { deriveApiKey, KEY_HEADER } from '../idempotency/idempotency-key.ts';
import { IDEMPOTENCY_MS } from '../idempotency/idempotency-store.ts';
import { type ApiRoute, type RequestContext, route } from '../route.ts';
import { personName } from '../schemas/request-fields.ts';
import * as responses from '../schemas/responses.ts';

const YEARS_MAX_MS = 10 * 365 * 24 * 3_600_000;

const newToken = z
  .strictObject({
    name: z.string().describe('Unique name, recorded in the audit log: letters, digits, ".", "_" and "-".'),
    may: z
      .array(z.enum(RIGHTS))
      .describe('Rights to grant. The caller must hold each of them, in all queues of the key.'),
    queues: z.array(z.string()).optional().describe('Restrict the key to these queues.'),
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
    run: async ({ state }) => ({ tokens: (await state.tokens.list()).map(toSummary) }),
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
      const fault = findKeyFault(context.body);
      if (fault !== undefined) throw invalidArgument(fault);
      // Prevent privilege escalation.
      for (const right of rest.may) for (const queue of queues ?? [undefined]) requireRight(caller, right, queue);
      const createdAt = Date.now();
      const key = deriveApiKey(context, createdAt) ?? newKey();
      const limits = { ...(queues && { queues }), ...(expiresInMs && { expiresAt: createdAt + expiresInMs }) };
      const wanted = {
        ...rest,
        ...limits,
        key,
        createdAt,
        createdBy: formatAuthor(caller),
        ...(caller.person && { owner: caller.person }),
      };
      try {
        const token = await state.tokens.change((store) => store.create(wanted));
        await keepIfStillAdmitted(context, token.name);
        return { ...toSummary(token), key };
      } catch (error) {
        if (codeOf(error) !== 'token_exists') throw error;
        const known = (await state.tokens.change((store) => store.list())).find(({ name }) => name === rest.name);
        const knownKey =
          known && createdAt - known.createdAt <= IDEMPOTENCY_MS ? deriveApiKey(context, known.createdAt) : undefined;
        if (knownKey === undefined || known?.hash !== hashKey(knownKey)) throw error;
        context.onReplay?.();
        return { ...toSummary(known), key: knownKey };
      }
    },
  }),
  route({
    method: 'PATCH',
    path: '/tokens/{name}',
    may: 'admin',
    operationId: 'handOverToken',
    summary: 'Hand an API key over to another person',
    description: 'The key keeps its secret, and ends with the access of its new owner.',
    body: z.strictObject({ owner: personName.describe('The new owner.') }),
    response: responses.handedOver,
    about: ({ params, body }) => ({ ...params, ...body }),
    run: async ({ state, params: { name = '' }, body: { owner } }) => {
      await state.tokens.change((store) => store.handOver(name, [owner]));
      return { name, owner };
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

/** A console learns of a removal within a second. A key that the leaver creates in that time must not survive it. */
async function keepIfStillAdmitted({ state, authenticate }: RequestContext, name: string): Promise<void> {
  state.directory.expire();
  try {
    await authenticate();
  } catch (error) {
    await state.tokens.change((store) => store.revoke(name)).catch(ignoreCodes('token_unknown'));
    throw error;
  }
}
