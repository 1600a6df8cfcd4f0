import type { FastifyInstance, FastifyRequest } from 'fastify';
import * as z from 'zod';
import type { SignInMethods } from '../api/schemas/responses.ts';
import { validate } from '../api/schemas/validate.ts';
import { rememberCaller } from '../audit/request-caller.ts';
import { type Caller, requireAllQueues, requireRight } from '../auth/caller.ts';
import { listRights } from '../auth/rights.ts';
import type { ServerOptions } from './server-options.ts';

const body = z.strictObject({ key: z.string().min(1).max(200) });

/** Exchanges a key for an HttpOnly session cookie, so that page scripts need not keep the key. */
export function addSession(app: FastifyInstance, { guard, users, oidc, state }: ServerOptions): void {
  const toSession = ({ name, kind, rights, expiresAt, user }: Caller) => ({
    name,
    kind,
    may: listRights(rights),
    rights,
    ...(typeof rights.read === 'object' && { queues: rights.read }),
    expiresAt,
    user: user && users?.describe(user),
  });
  /** A user without rights must still learn who is signed in, and be able to sign out. */
  const identify = async (request: FastifyRequest) => {
    const caller = await guard.identify(request, Date.now());
    if (caller.kind !== 'user') requireRight(caller, 'read');
    return caller;
  };
  app.post('/api/v1/session', async (request, reply) => {
    const { key } = validate(body, request.body, ['key']);
    const { caller, cookie } = await guard.enter(request, key, Date.now());
    rememberCaller(request, caller);
    requireAllQueues(caller);
    await state.audit.note({ ...describeChange(caller), action: 'session.sign-in', call: 'POST /session' });
    return reply.header('set-cookie', cookie).send(toSession(caller));
  });
  app.get('/api/v1/session', async (request) => toSession(await identify(request)));
  app.get('/api/v1/session/methods', (request): SignInMethods => {
    guard.checkOrigin(request);
    return { ...(oidc && { oidc: { provider: oidc.issuer.host } }), links: guard.acceptsLinks };
  });
  app.delete('/api/v1/session', async (request, reply) => {
    const caller = await identify(request);
    const isEnded = (await users?.endSessions(caller, Date.now())) ?? true;
    await state.audit.note({
      ...describeChange(caller),
      action: 'session.sign-out',
      call: 'DELETE /session',
      ...(!isEnded && { outcome: 'failed', reason: 'not_stored' }),
    });
    const cookies = [guard.noCookie, ...(oidc && caller.user ? [oidc.signedOutCookie] : [])];
    return reply.header('set-cookie', cookies).code(204).send();
  });
}

function describeChange(caller: Caller) {
  const { kind, name, user } = caller;
  return { caller, object: `${kind === 'key' ? 'key' : 'user'}:${name}`, about: { method: user?.via ?? kind } };
}
