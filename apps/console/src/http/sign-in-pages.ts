import { createHash } from 'node:crypto';
import type { FastifyReply } from 'fastify';
import { SIGN_IN_STATUS, type SignInError } from '../auth/oidc/sign-in-error.ts';
import { PAGE_HEADERS } from './pages.ts';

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
export function sendSignedIn(reply: FastifyReply, path: string): FastifyReply {
  const url = escapeHtml(path);
  const head = `<meta http-equiv="refresh" content="0;url=${url}">`;
  return sendPage(reply, head, `<main><p>Signed in. <a href="${url}">Continue</a></p></main>`);
}

export function sendSignInFailure(reply: FastifyReply, { code, message }: SignInError, retryUrl: string): FastifyReply {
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
