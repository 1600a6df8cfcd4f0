import { createHash } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { SASL_REALM, SASL_URI, saslChallenge, saslDirectives, saslProof } from '@reeve/wire';
import { SaslLogin } from '../src/auth/sasl-login.ts';
import { completeOptions } from '../src/client-options.ts';
import { ScriptedServer } from './scripted-server.ts';

const md5 = (bytes: Buffer): Buffer => createHash('md5').update(bytes).digest();
const bob = { user: 'bob', password: 'pw' };
const proof = { ...bob, realm: SASL_REALM, nonce: 'n', cnonce: 'c', uri: SASL_URI, authzid: undefined };

describe('SaslLogin', () => {
  test('answers the challenge and verifies the server', () => {
    const login = new SaslLogin(bob, 'c');
    const step = login.take(saslChallenge('n'));
    expect(step.kind).toBe('answer');
    const said = saslDirectives('token' in step ? step.token : Buffer.alloc(0));
    expect(said?.get('response')).toBe(saslProof('client', proof, md5));
    expect(login.take(Buffer.from(`rspauth=${saslProof('server', proof, md5)}`))).toEqual({ kind: 'done' });
  });

  test.each([
    ['has no SASL', [null], /does not support SASL.*--allow-anonymous.*unset REEVE_AUTH/],
    ['declines the proof', [saslChallenge('n'), null], /rejected the user name or password/],
    ['sends a malformed message', [Buffer.from('"')], /malformed DIGEST-MD5 message/],
    ['offers another algorithm', [Buffer.from('nonce="n",algorithm=md5')], /unsupported DIGEST-MD5 challenge/],
    ['does not know the password', [saslChallenge('n'), Buffer.from('rspauth=00')], /failed mutual authentication/],
  ])('fails if the server %s', (_what, tokens, reason) => {
    const login = new SaslLogin(bob);
    const steps = tokens.map((token) => login.take(token));
    expect(steps.at(-1)).toMatchObject({ kind: 'failed', reason: expect.stringMatching(reason) });
  });
});

describe('a session with SASL credentials', () => {
  const auth = [{ scheme: 'sasl', auth: Buffer.from('bob:pw') }];

  test('sends no requests before authenticating, and reconnects on timeout', async () => {
    const server = new ScriptedServer({
      request: ({ xid, op, body }, conversation) => {
        if (op !== 'sasl' || conversation.nth === 1) return;
        const { token } = body as { readonly token: Buffer };
        const nonce = 'n';
        const answer = token.length === 0 ? saslChallenge(nonce) : rspauth(token);
        conversation.reply({ xid, op, body }, { token: answer });
      },
    });
    await server.start();
    const client = await connect({ servers: server.address, auth, connectTimeoutMs: 100, sessionTimeoutMs: 4_000 });
    // On a busy machine, a connection that the server answers may time out too.
    expect(server.received.map(({ op }) => op).join()).toMatch(/^sasl(,sasl){2,}$/);
    await client.close();
  });

  test('fails if the server does not support SASL', async () => {
    const server = new ScriptedServer({
      request: (received, conversation) => {
        if (received.op === 'sasl') conversation.reply(received, { token: null });
      },
    });
    await server.start();
    await expect(connect({ servers: server.address, auth })).rejects.toMatchObject({ code: 'auth_failed' });
  });

  test.each(['auth_failed', 'session_closed_require_sasl_auth'] as const)(
    'names FIPS mode, and not the password, if the server answers the first message with %s',
    async (error) => {
      const server = new ScriptedServer({ request: (received, conversation) => conversation.refuse(received, error) });
      await server.start();
      await expect(connect({ servers: server.address, auth })).rejects.toThrow('zookeeper.fips-mode=false');
    },
  );

  test('fails if the server requires other credentials', async () => {
    const server = new ScriptedServer({
      request: (received, conversation) => conversation.refuse(received, 'session_closed_require_sasl_auth'),
    });
    await server.start();
    const client = await connect({ servers: server.address });
    await expect(client.getData('/')).rejects.toMatchObject({ code: 'auth_failed' });
    expect(client.state).toBe('auth_failed');
  });
});

describe('SASL options', () => {
  const servers = '127.0.0.1:1';
  const of = (scheme: string, auth: string) => ({ scheme, auth: Buffer.from(auth) });

  test('sasl credentials are parsed as user:password and kept apart from other schemes', () => {
    const { auth, sasl } = completeOptions({ servers, auth: [of('digest', 'a:b'), of('sasl', 'bob:p:w')] });
    expect(auth.map(({ scheme }) => scheme)).toEqual(['digest']);
    expect(sasl).toEqual({ user: 'bob', password: 'p:w' });
  });

  test.each([
    [{ auth: [of('sasl', 'bob')] }, /must have the form user:password/],
    [{ auth: [of('sasl', 'a:b'), of('sasl', 'c:d')] }, /Only one `auth` entry can use the sasl scheme/],
    [{ tls: { ca: 'x', cert: 'no certificate', key: 'x' } }, /Invalid TLS key or certificate/],
  ])('rejects %j', (options, says) => {
    expect(() => completeOptions({ servers, ...options })).toThrow(says);
  });
});

function rspauth(token: Buffer): Buffer {
  const cnonce = saslDirectives(token)?.get('cnonce') ?? '';
  return Buffer.from(`rspauth=${saslProof('server', { ...proof, cnonce }, md5)}`);
}
