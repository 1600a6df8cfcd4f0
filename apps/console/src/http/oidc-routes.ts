import { createHash } from 'node:crypto';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { ANONYMOUS } from '../audit/audit.ts';
import { CALLBACK_PATH, type OidcLogin, START_PATH } from '../auth/oidc/oidc-login.ts';
import { parseReturnPath } from '../auth/oidc/sign-in-attempts.ts';
import { SIGN_IN_STATUS, SignInError } from '../auth/oidc/sign-in-error.ts';
import { listRights } from '../auth/rights.ts';
import { PAGE_HEADERS } from './pages.ts';
import type { ServerOptions } from './server-options.ts';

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

const STYLE =
  'main{font:16px/1.5 system-ui,sans-serif;max-width:36rem;margin:15vh auto;padding:0 1rem}a{margin-right:1rem}';
const STYLE_HASH = createHash('sha256').update(STYLE).digest('base64');
const HEADERS = {
  ...PAGE_HEADERS,
  'content-security-policy': `default-src 'none'; style-src 'sha256-${STYLE_HASH}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'`,
};

/**
 * Opens a path from a page of the console. After a redirect, the navigation would still count as coming from the
 * provider's site, and the browser would withhold the strict session cookie.
 */
function sendSignedIn(reply: FastifyReply, path: string): FastifyReply {
  const url = escapeHtml(path);
  const head = `<meta http-equiv="refresh" content="0;url=${url}">`;
  return sendPage(reply, head, `<main><p>Signed in. <a href="${url}">Continue</a></p></main>`);
}

function sendSignInFailure(reply: FastifyReply, { code, message }: SignInError, retryUrl: string): FastifyReply {
  const links = `<a href="${escapeHtml(retryUrl)}">Try again</a> <a href="/">Open the console</a>`;
  const body = `<main data-reason="${code}"><h1>Sign-in failed</h1><p>${escapeHtml(message)}</p><p>${links}</p></main>`;
  return sendPage(reply.code(SIGN_IN_STATUS[code]), '', body);
}

function sendPage(reply: FastifyReply, head: string, body: string): FastifyReply {
  const meta =
    '<meta charset="utf-8"><meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">';
  return reply
    .headers(HEADERS)
    .type('text/html; charset=utf-8')
    .send(`<!doctype html><html lang="en">${meta}${head}<title>Reeve</title><style>${STYLE}</style>${body}</html>`);
}

function escapeHtml(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
