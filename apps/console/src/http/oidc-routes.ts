import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { ANONYMOUS } from '../audit/audit.ts';
import { CALLBACK_PATH, type OidcLogin, START_PATH } from '../auth/oidc/oidc-login.ts';
import { parseReturnPath } from '../auth/oidc/sign-in-attempts.ts';
import { SIGN_IN_STATUS, SignInError } from '../auth/oidc/sign-in-error.ts';
import { listRights } from '../auth/rights.ts';
import type { ServerOptions } from './server-options.ts';
import { sendSignedIn, sendSignInFailure } from './sign-in-pages.ts';

interface Navigation {
  readonly request: FastifyRequest;
  readonly reply: FastifyReply;
  readonly query: URLSearchParams;
  /** Where the user wants to go, once that is known. */
  path: string;
}

type Step = (login: OidcLogin, navigation: Navigation, options: ServerOptions) => Promise<FastifyReply>;

/** Serves the two navigations of a sign-in. They come from other sites, so the state cookie replaces the origin check. */
export function addOidc(app: FastifyInstance, options: ServerOptions): void {
  const add = (url: string, step: Step) =>
    app.get(url, { exposeHeadRoute: false }, async (request, reply) => {
      const navigation = { request, reply, query: new URL(request.url, 'http://console').searchParams, path: '/' };
      try {
        if (options.oidc === undefined)
          throw new SignInError({ code: 'not_configured' }, 'This console was started without --oidc-issuer.');
        return await step(options.oidc, navigation, options);
      } catch (error) {
        if (!(error instanceof SignInError)) throw error;
        await recordFailure(error, request, options);
        return sendSignInFailure(reply, error, toStartUrl(navigation.path));
      }
    });
  add(START_PATH, start);
  add(CALLBACK_PATH, finish);
}

const start: Step = async (login, navigation) => {
  const { request, reply, query } = navigation;
  navigation.path = parseReturnPath(query.get('return') || '/');
  // The state cookie must be set for the host of the callback. A proxy may replace `Host`, so redirect only once.
  if (request.headers.host !== login.publicUrl.host && !query.has('moved'))
    return reply.redirect(`${login.publicUrl.origin}${toStartUrl(navigation.path)}&moved`);
  return redirectToProvider(login, navigation, { skipsGroups: false });
};

async function redirectToProvider(
  login: OidcLogin,
  { request, reply, path }: Navigation,
  { skipsGroups }: { readonly skipsGroups: boolean },
): Promise<FastifyReply> {
  const { url, cookies } = await login.start(request.headers.cookie ?? '', { path, skipsGroups }, Date.now());
  return reply.header('set-cookie', cookies).header('referrer-policy', 'no-referrer').redirect(url.href);
}

const finish: Step = async (login, navigation, { guard, state }) => {
  const { request, reply, query } = navigation;
  const attempt = login.resume(request.headers.cookie ?? '', query, Date.now());
  navigation.path = attempt.path;
  reply.header('set-cookie', attempt.cookie);
  if (login.isGroupsScopeRefused(query, attempt)) return redirectToProvider(login, navigation, { skipsGroups: true });
  const { caller, cookies } = await login.finish(query, attempt);
  const may = listRights(caller.rights);
  const hasOverflow = caller.user?.gaps?.includes('groups_overflow') === true;
  await state.audit.note({
    caller: { ...caller, address: guard.findAddress(request) },
    action: 'session.sign-in',
    object: `user:${caller.name}`,
    call: 'GET /oidc/callback',
    about: { method: 'oidc', may },
    ...(may.length === 0 && { outcome: 'refused', reason: hasOverflow ? 'groups_overflow' : 'no_grant' }),
  });
  return sendSignedIn(reply.header('set-cookie', cookies), attempt.path);
};

function toStartUrl(path: string): string {
  return `${START_PATH}?${new URLSearchParams({ return: path })}`;
}

async function recordFailure(
  { code, message }: SignInError,
  request: FastifyRequest,
  { guard, state, logger }: ServerOptions,
): Promise<void> {
  const isFault = SIGN_IN_STATUS[code] >= 500;
  if (isFault || code === 'invalid_token')
    logger.warn({ event: 'console_sign_in_failed', code, reason: message }, 'a sign-in failed; the user can try again');
  await state.audit.note({
    caller: { name: ANONYMOUS, address: guard.findAddress(request) },
    action: 'session.sign-in',
    outcome: isFault ? 'failed' : 'refused',
    call: `GET ${request.routeOptions.url?.replace('/api/v1', '')}`,
    reason: code,
    about: { method: 'oidc' },
  });
}
