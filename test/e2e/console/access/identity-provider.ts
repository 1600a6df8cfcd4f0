import { createHash, generateKeyPairSync, randomUUID, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

export const CLIENT = { clientId: 'reeve', clientSecret: 'the-client-secret' };

/** An OpenID Connect provider that signs in anybody, and can be told to misbehave. */
export class IdentityProvider {
  issuer = '';
  /** Added to the next ID tokens. */
  claims: object = {};
  userInfo: object = {};
  /** It lists `groups` even if the client may not ask for it, as Keycloak does. */
  refusedScopes: readonly string[] = [];
  fault: 'down' | 'silent' | 'huge' | 'forged' | undefined;
  #key = createKey();
  readonly #requests = new Map<string, URLSearchParams>();
  readonly #server = createServer(async (request, response) => {
    if (this.fault === 'silent') return;
    const [status, body] = this.fault === 'down' ? [503, {}] : await this.#answer(request);
    const padding = this.fault === 'huge' ? ' '.repeat(2 ** 21) : '';
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body) + padding);
  });

  async start(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    this.issuer = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/realm/`;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }

  rotateKey(): void {
    this.#key = createKey();
  }

  /** Approves an authorization request, and returns the path and query of its callback. */
  approve(location: string): string {
    const [code, request] = [randomUUID(), new URL(location).searchParams];
    this.#requests.set(code, request);
    const isRefused = this.refusedScopes.some((scope) => request.get('scope')?.split(' ').includes(scope));
    const answer = isRefused ? 'error=invalid_scope' : `code=${code}`;
    return `${new URL(request.get('redirect_uri') ?? '').pathname}?${answer}&state=${request.get('state')}`;
  }

  async #answer(request: IncomingMessage): Promise<readonly [number, object]> {
    const { issuer } = this;
    const { publicKey, kid } = this.#key;
    if (request.url === '/realm/keys') return [200, { keys: [{ ...publicKey.export({ format: 'jwk' }), kid }] }];
    if (request.url === '/realm/me') return [200, { sub: 'id-ada', ...this.userInfo }];
    if (request.url === '/realm/token') return this.#redeem(new URLSearchParams(await text(request)));
    const metadata = {
      issuer,
      authorization_endpoint: `${issuer}authorize`,
      token_endpoint: `${issuer}token`,
      userinfo_endpoint: `${issuer}me`,
      jwks_uri: `${issuer}keys`,
      scopes_supported: ['openid', 'email', 'profile', 'groups'],
      id_token_signing_alg_values_supported: ['ES256'],
      token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post'],
    };
    return [200, metadata];
  }

  /** The client is registered for `client_secret_post`, which the console tries second. */
  #redeem(form: URLSearchParams): readonly [number, object] {
    const secret = form.get('client_secret');
    if (secret !== CLIENT.clientSecret) return [401, { error: 'invalid_client', error_description: `not ${secret}` }];
    const request = this.#requests.get(form.get('code') ?? '');
    this.#requests.delete(form.get('code') ?? '');
    const challenge = createHash('sha256')
      .update(`${form.get('code_verifier')}`)
      .digest('base64url');
    if (request?.get('code_challenge') !== challenge) return [400, { error: 'invalid_grant' }];
    const iat = Math.floor(Date.now() / 1_000);
    const claims = {
      iss: this.issuer,
      aud: CLIENT.clientId,
      sub: 'id-ada',
      iat,
      exp: iat + 60,
      nonce: request.get('nonce'),
    };
    const parts = [
      { alg: 'ES256', kid: this.#key.kid },
      { ...claims, ...this.claims },
    ];
    const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
    const { privateKey: key } = this.fault === 'forged' ? createKey() : this.#key;
    const signature = sign('sha256', Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363' }).toString('base64url');
    return [200, { token_type: 'Bearer', access_token: 'access', id_token: `${signed}.${signature}` }];
  }
}

function createKey() {
  return { ...generateKeyPairSync('ec', { namedCurve: 'P-256' }), kid: randomUUID() };
}
