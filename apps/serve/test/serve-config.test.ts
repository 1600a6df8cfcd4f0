import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { resolveSettings } from '@reeve/command/settings';
import { parseConfigText } from '@reeve/coordinator';
import { temporaryDirectory } from '@reeve/testkit';
import { Ajv } from 'ajv';
import { loadConfig, type RawServe } from '../src/config/load-config.ts';
import { parseConfigFile } from '../src/config/read-config.ts';
import { createJsonSchema } from '../src/config/schema.ts';
import { findConnect, locateHttp } from '../src/endpoints.ts';
import { buildEnvironment } from '../src/environment.ts';
import { planClients } from '../src/plan-components.ts';
import { generateZooCfg } from '../src/zoo-cfg.ts';

const GATEWAY = { protocol: 'http:', host: '127.0.0.1', port: 1, peerHeader: 'peer' } as const;
const MEMBERS = 'members: [{ id: 1, host: a }, { id: 2, host: b }, { id: 3, host: c, port: 9 }]';

function load(text: string, raw: RawServe = {}, env: NodeJS.ProcessEnv = {}) {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, 'secret'), '\ufeffsasl:a:hunter2\r\n');
  writeFileSync(join(directory, 'reeve.yaml'), text);
  return loadConfig({ config: join(directory, 'reeve.yaml'), ...raw }, resolveSettings({}, env), env);
}

test.each([
  ['master:\n  retian: 1d', ':2: master.retian: Unknown key. Did you mean "retain"?'],
  ['data_dir: x', ':1: data_dir: Unknown key. Did you mean "dataDir"?'],
  ['\nretain: 1d', ':2: retain: Unknown key. It belongs under "master" or under "history".'],
  ['history:\n\n  retain: soon', ':3: history.retain: Invalid duration "soon". Examples:'],
  ['history: off', ':1: history: Expected a mapping of keys to values, or true or false.'],
  ['console:\n  apiPort: 80\n  apiHost: 0.0.0.0', ':3: console.apiPort has no TLS.'],
  ['backup:\n  to: s3:/bucket/x', ':2: backup.to must be a directory or an s3:// URL.'],
  ['auth: { env: REEVE_TEST_UNSET }', ':1: auth: The variable "REEVE_TEST_UNSET" is not set.'],
  ['auth: { fiel: x }', ':1: auth.fiel: Unknown key. Did you mean "file"?'],
  ['tls:\n  cert: missing.pem', ':2: tls.cert: Cannot read'],
  ['members:\n  - { id: 1, host: a }\n  - { id: 2, host: "b:1" }', ':3: members[1].host: Invalid host'],
  [`plain: true\nhistory: false\nid: 4\n${MEMBERS}`, ':3: Set "id" to this server\'s id: one of 1, 2, 3.'],
  [`plain: true\nid: 1\n${MEMBERS}`, ':3: Members cannot each keep their own history.'],
  ['http:\n  host: "*"', ':2: Refusing to serve HTTP on * without TLS'],
  ['plain: true\nhost: "*"', ':2: Refusing to accept clients on * without authentication.'],
  [`plain: true\nhistory: false\nid: 1\n${MEMBERS}`, ':4: Refusing to accept members without authentication.'],
  ['plain: true\nhost: "*"\ncoordinator: { settings: { snapCount: 5 } }', '"allowAnonymous: true"'],
  ['http:\n  port: 2181', ':2: coordinator.port and http.port are both 2181.'],
  ['coordinator:\n  jaas: secret', ':2: The cluster would reject master, history, console.'],
  [
    'coordinator:\n  settings:\n    snapCont: 5',
    ':3: coordinator.settings: unknown key snapCont; did you mean snapCount?',
  ],
  ['coordinator:\n  settings:\n    snapCount: many', ':3: coordinator.settings.snapCount: '],
  ['handlers:', ':1: The worker has nothing to run.'],
  ['agent:\n  user: nobody', ':2: An agent with its own user must not reach "dataDir".'],
])('loadConfig() refuses %j with its line and the fix', async (text, message) => {
  await expect(load(text)).rejects.toMatchObject({ code: 'usage', message: expect.stringContaining(message) });
});

test('loadConfig() never quotes a secret', async () => {
  const error = await load('auth: hunter2\nhistory: { database: hunter2 }').catch((thrown: Error) => thrown.message);
  expect(error).toMatch(/:1: auth: .*\n.*:2: history.database: /);
  expect(error).not.toContain('hunter2');
});

test('loadConfig() prefers an option to the file, and the file to the environment', async () => {
  const env = { REEVE_HTTP_HOST: '*', REEVE_HTTP_PLAIN: '1', REEVE_CONNECT: 'other:1', REEVE_AUTH: 'sasl:b:c' };
  const text = '\ufeffauth: { file: secret }\r\nhttp: { port: 1 }\r\n';
  const { config } = await load(text, { httpPort: 2 }, env);
  expect(locateHttp(config)).toEqual({ host: '*', port: 2, certificate: undefined });
  expect([config.auth, findConnect(config)]).toEqual(['sasl:a:hunter2', '127.0.0.1:2181']);
});

test('planClients() runs no tasks unless the configuration asks for it', async () => {
  const plan = async (raw: RawServe) => planClients((await load('', raw)).config, GATEWAY);
  expect((await plan({})).map(({ name }) => name)).toEqual(['master', 'history', 'console']);
  expect((await plan({ handlers: ['package.json'] })).at(-1)?.args).not.toContain('--commands');
  expect((await plan({ commands: true })).at(-1)?.args).toContain('--commands');
});

test('a component gets its own secrets in its environment, and none of another', () => {
  const inherited = { PATH: '/bin', DB: 'postgres://u:hunter2@db/r', AWS_SECRET_ACCESS_KEY: 'hunter3' };
  const text = `auth: sasl:a:hunter4
history: { database: { env: DB } }
handlers: { commands: true, auth: sasl:w:one }
agent: { user: other, auth: sasl:w:two }`;
  const file = parseConfigFile(text, { file: 'reeve.yaml', env: inherited });
  const plans = planClients(file.config, GATEWAY);
  const options = { ...file, file: undefined, connect: 'a:1', user: undefined, inherited };
  const secrets = plans.map((plan) => [
    plan.name,
    JSON.stringify({ ...inherited, ...buildEnvironment(plan, options) })
      .match(/hunter\d/g)
      ?.toSorted(),
  ]);
  expect(Object.fromEntries(secrets)).toMatchObject({
    history: ['hunter2', 'hunter3', 'hunter4'],
    handlers: ['hunter3'],
    agent: undefined,
  });
  expect(plans.flatMap(({ args }) => args).join()).not.toContain('hunter');
});

test('generateZooCfg() describes a member with TLS, and leaves memory for the other components', async () => {
  const { config } = await load(
    `id: 3\n${MEMBERS}\nhistory: false\ntls: { cert: secret, key: reeve.yaml, ca: secret }\nallowAnonymous: true`,
  );
  expect(findConnect(config)).toBe('a:2181,b:2181,c:9');
  const keyStore = { keyLocation: config.tls?.key };
  expect(parseConfigText(generateZooCfg(config, 1024 * 2 ** 20)).config).toMatchObject({
    ...{
      port: 'none',
      securePort: 9,
      secureHost: 'c',
      allowAnonymous: true,
      memoryLimitBytes: 768 * 2 ** 20,
      admin: undefined,
    },
    tls: { keyStore, clientAuth: 'none' },
    ensemble: { id: 3, security: { tls: { keyStore } } },
  });
});

test.each([
  ['', undefined],
  ['roles: { operator: ["digest:a:secret-of-twenty-characters"] }', '/shop'],
  ['roles: { operator: ["world:anyone"] }', undefined],
])('generateZooCfg() with %j requires an ACL at %s', async (roles, requireAclAt) => {
  const { config } = await load(`root: /shop\nauth: digest:a:secret-of-twenty-characters\n${roles}`);
  expect(parseConfigText(generateZooCfg(config, 1024 * 2 ** 20)).config).toMatchObject({ requireAclAt });
});

test('the published JSON Schema accepts a valid file and rejects an unknown key', () => {
  const published = JSON.parse(readFileSync('deploy/reeve.schema.json', 'utf8'));
  expect(published).toEqual(createJsonSchema());
  const validate = new Ajv({ strict: false }).compile(published);
  expect(validate({ history: false, agent: null, auth: { env: 'A' }, master: { retain: '1d' } })).toBe(true);
  expect(validate({ master: { retian: '1d' } })).toBe(false);
});
