import type { FastifyInstance } from 'fastify';
import * as z from 'zod';
import { ApiError } from '../api/api-error.ts';
import type { SignInMethods } from '../api/schemas/responses.ts';
import { validate } from '../api/schemas/validate.ts';
import { rememberCaller } from '../audit/audit.ts';
import { type Caller, requireAllQueues } from '../auth/caller.ts';
import { listRights } from '../auth/rights.ts';
import type { ServerOptions } from './server-options.ts';

const body = z.strictObject({ key: z.string().min(1).max(200).optional() });

/** Exchanges a key for an HttpOnly session cookie, so that page scripts need not keep the key. */
export function addSession(app: FastifyInstance, { guard, users, oidc, proxyLogin, state }: ServerOptions): void {
  const toSession = ({ name, kind, rights, expiresAt, user }: Caller) => ({
    name,
    kind,
    may: listRights(rights),
    rights,
    ...(typeof rights.read === 'object' && { queues: rights.read }),
    expiresAt,
    user: user && users?.describe(user),
  });
  app.post('/api/v1/session', async (request, reply) => {
    const { key } = validate(body, request.body);
    const { caller, cookie } = await (key === undefined
      ? guard.enterThroughProxy(request, Date.now())
      : guard.enter(request, key, Date.now()));
    rememberCaller(request, caller);
    requireAllQueues(caller);
    await state.audit.note({ ...describeChange(caller), action: 'session.sign-in', call: 'POST /session' });
    return reply.header('set-cookie', cookie).send(toSession(caller));
  });
  // It needs no right: a caller without any must still learn who is signed in, and be able to sign out.
  app.get('/api/v1/session', async (request) => toSession(await guard.identify(request, Date.now())));
  app.get('/api/v1/session/methods', (request): SignInMethods => {
    guard.checkOrigin(request);
    const user = proxyLogin?.readUser(request);
    return {
      ...(oidc && { oidc: { provider: oidc.issuer.host } }),
      ...(user && { proxy: { user: user.subject } }),
      links: guard.acceptsLinks,
    };
  });
  app.delete('/api/v1/session', async (request, reply) => {
    const caller = await guard.identify(request, Date.now());
    const isEnded =
      caller.sessionNames === undefined || (await state.directory.signOut(caller.sessionNames, Date.now()));
    await state.audit.note({
      ...describeChange(caller),
      action: 'session.sign-out',
      call: 'DELETE /session',
      ...(!isEnded && { outcome: 'failed', reason: 'not_stored' }),
    });
    const cookies = [guard.noCookie, ...(oidc && caller.user ? [oidc.signedOutCookie] : [])];
    reply.header('set-cookie', cookies);
    if (isEnded) return reply.code(204).send();
    const advice = `Run: reeve console sign-out "${caller.name}"`;
    const message =
      'This browser has dropped its cookie, but the console cannot store the sign-out, so a copy still works.';
    throw new ApiError({ code: 'sign_out_unstored', advice }, message);
  });
}

function describeChange(caller: Caller) {
  const { kind, name, user } = caller;
  return { caller, object: `${kind === 'key' ? 'key' : 'user'}:${name}`, about: { method: user?.via ?? kind } };
}
