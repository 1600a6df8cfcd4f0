// Runs oidc-provider on loopback. As the standard says, it returns addresses and groups from UserInfo only.
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pathToFileURL } from 'node:url';
import { CLIENT, origin, PASSWORD, port, redirects, signingKey, USERS } from './setup.mjs';

const installed = createRequire(join(homedir(), '.cache/reeve-oidc/')).resolve('oidc-provider');
const { default: Provider } = await import(pathToFileURL(installed).href);

const LOGIN_PAGE = `<!doctype html><title>Sign in</title><form method="post">
  <input id="username" name="username"> <input id="password" name="password" type="password">
  <button id="loginbut">Sign in</button> <button name="cancel" value="yes">Cancel</button></form>`;

const provider = new Provider(origin, {
  clients: [{ client_id: CLIENT.id, client_secret: CLIENT.secret, redirect_uris: redirects }],
  jwks: { keys: [signingKey] },
  cookies: { keys: [signingKey.kid] },
  claims: { email: ['email', 'email_verified'], profile: ['name', 'groups'], groups: ['groups'] },
  // The built-in pages load a font from the internet.
  features: { devInteractions: { enabled: false }, rpInitiatedLogout: { enabled: false } },
  renderError: (context, problem) => {
    context.body = problem;
  },
  findAccount: (_context, name) => ({ accountId: name, claims: () => ({ sub: `id-${name}`, name, ...USERS[name] }) }),
  // A company's own application needs no consent.
  loadExistingGrant: async ({ oidc }) => {
    const grant = new provider.Grant({ clientId: CLIENT.id, accountId: oidc.session.accountId });
    grant.addOIDCScope(oidc.params.scope);
    await grant.save();
    return grant;
  },
});

async function logIn(request, response) {
  const form = new URLSearchParams(await text(request));
  const accountId = form.get('username');
  if (form.has('cancel')) return provider.interactionFinished(request, response, { error: 'access_denied' });
  if (Object.hasOwn(USERS, accountId) && form.get('password') === PASSWORD)
    return provider.interactionFinished(request, response, { login: { accountId } });
  response.setHeader('content-type', 'text/html').end(LOGIN_PAGE);
}

const serve = provider.callback();
createServer((request, response) => {
  if (!request.url.startsWith('/interaction/')) return serve(request, response);
  logIn(request, response).catch((error) => response.writeHead(400).end(String(error)));
}).listen(port, '127.0.0.1', () => console.log(`issuer ${origin}`));
