import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { issuerUrl, readClientSecret } from '@reeve/command/input/sign-in';
import { resolveSettings } from '@reeve/command/settings';
import { loadConfig } from '@reeve/serve/config/load-config';
import { buildEnvironment } from '@reeve/serve/environment';
import { planClients } from '@reeve/serve/plan-components';
import { temporaryDirectory } from '@reeve/testkit';
import { parseSignIn, type RawSignIn } from '../src/commands/cluster/console-sign-in.ts';

const PROXY = { behindProxy: ['10.0.0.5'] };
const LOGIN = { ...PROXY, userHeader: 'Remote-User' };
const OIDC = {
  oidcIssuer: new URL('https://id.example.com'),
  oidcClient: 'reeve',
  publicUrl: new URL('https://reeve.example.com'),
  grant: ['group:a=read'],
};

test.each<[Partial<RawSignIn>, string]>([
  [{ oidcIssuer: OIDC.oidcIssuer, oidcClient: 'reeve', publicUrl: OIDC.publicUrl }, '--oidc-issuer requires --grant'],
  [{ oidcClient: 'reeve' }, '--oidc-client requires --oidc-issuer'],
  [{ ...OIDC, ...PROXY, userHeader: 'Remote-User' }, '--user-header cannot be used with --oidc-issuer'],
  [{ ...PROXY, grant: ['user:a=read'] }, '--grant requires --oidc-issuer or --user-header'],
  [{ ...LOGIN, grant: ['group:a=read'] }, 'requires --groups-header'],
  [{ ...PROXY, groupsHeader: 'Remote-Groups' }, '--groups-header requires --user-header'],
  [LOGIN, '--user-header requires --grant'],
  [{ ...LOGIN, grant: ['user:a=raed'] }, 'did you mean "read"'],
])('parseSignIn() refuses %j', async (raw, message) => {
  await expect(parseSignIn({ links: true, ...raw })).rejects.toThrow(message);
});

test('a trusted proxy names a user only with --user-header', async () => {
  expect((await parseSignIn({ links: true, ...OIDC, ...PROXY })).proxy).toEqual({ addresses: PROXY.behindProxy });
  expect((await parseSignIn({ links: true, ...PROXY })).proxy).toEqual({ addresses: PROXY.behindProxy });
  const { proxy } = await parseSignIn({ links: true, ...LOGIN, grant: ['user:a=read'] });
  expect(proxy).toMatchObject({ header: 'Remote-User' });
});

test('issuerUrl() accepts the discovery URL, and refuses plain HTTP beyond loopback', () => {
  expect(issuerUrl('https://id.example.com/a/.well-known/openid-configuration').href).toBe('https://id.example.com/a');
  expect(() => issuerUrl('http://id.example.com')).toThrow('Plain http');
});

test('readClientSecret() reads a file as people save it, and never quotes the value', () => {
  const file = join(temporaryDirectory(), 'secret');
  writeFileSync(file, '\ufeffhunter2\r\n');
  expect(readClientSecret({ REEVE_OIDC_SECRET: `@${file}` })).toBe('hunter2');
  expect(() => readClientSecret({ REEVE_OIDC_SECRET: '@hunter2' })).toThrow(/^(?!.*hunter2).*missing/);
});

test('reeve serve passes the client secret to the console alone, and not as an argument', async () => {
  const file = join(temporaryDirectory(), 'reeve.json');
  writeFileSync(file, JSON.stringify({ console: { ...OIDC, links: false, oidcUserinfo: false } }));
  const inherited = { REEVE_OIDC_SECRET: '@@hunter2' };
  const loaded = await loadConfig({ config: file }, resolveSettings({}, {}), inherited);
  const plans = planClients(loaded.config, { protocol: 'http:', host: '127.0.0.1', port: 1, peerHeader: 'peer' });
  const secrets = plans.map((plan) => {
    const env = buildEnvironment(plan, { ...loaded, connect: undefined, user: undefined, inherited });
    return [plan.name, readClientSecret({ ...inherited, ...env })];
  });
  expect(Object.fromEntries(secrets)).toEqual({ console: '@hunter2' });
  const args = plans.flatMap((plan) => plan.args);
  expect(args).toEqual(expect.arrayContaining(['--no-links', '--no-oidc-userinfo', '--grant=group:a=read']));
  expect(args.join()).not.toContain('hunter2');
});
