import { describe, expect, test } from '@jest/globals';
import { ClientError, connect, createClient } from '../src/client.ts';
import * as configuration from '../src/configuration.ts';
import * as discovery from '../src/discovery.ts';
import * as recipes from '../src/recipes.ts';

/** No constructor sends a request. */
const client = {} as never;

function expectRefusal(call: () => unknown, type: new (...given: never[]) => Error, text: string): void {
  expect(call).toThrow(type);
  expect(call).toThrow(expect.objectContaining({ code: 'invalid_argument', message: expect.stringContaining(text) }));
}

test('connect() and createClient() refuse an unknown option, also within tls', async () => {
  // Without servers, a client that missed the option would not connect either.
  const misspelt = { servers: '', sessionTimeout: 5_000 };
  expectRefusal(() => createClient(misspelt), ClientError, 'Did you mean "sessionTimeoutMs"?');
  await expect(connect(misspelt)).rejects.toThrow('Unknown option "sessionTimeout"');
  const tls = { serverName: 'a' } as never;
  expectRefusal(() => createClient({ servers: '127.0.0.1:1', tls, sessionTimeoutMs: 0 }), ClientError, '"servername"');
});

const WITHOUT_OPTIONS = /Error$|^[a-z]|^(Barrier|Counter|Sessions|LeastLoad|RoundRobin|TwoChoices|WeightedRandom)$/;

describe.each([
  ['reeve/recipes', recipes, recipes.RecipeError],
  ['reeve/configuration', configuration, configuration.ConfigError],
  ['reeve/discovery', discovery, discovery.DiscoveryError],
])('%s', (_, exported, type) => {
  const classes = Object.entries(exported).filter(([name]) => !WITHOUT_OPTIONS.test(name));
  test.each(classes)('%s refuses an unknown option', (name, value) => {
    const given = [...(name === 'ConsistentHash' || name === 'Locality' ? [] : [client]), { colour: 'red' }];
    expectRefusal(() => Reflect.construct(value as never, given), type, `Unknown option "colour" of ${name}.`);
  });
});

test('an unknown option within probe or ejection, or one that has no effect beside locks, is refused', () => {
  const { DiscoveryError, Picker, Registration } = discovery;
  const probe = { check: async () => undefined, interval: 5 };
  const instance = { service: 'web', address: '10.0.0.7', port: 80 };
  expectRefusal(() => new Registration(client, { ...instance, probe }), DiscoveryError, 'Did you mean "intervalMs"?');
  const ejection = { failure: 3 } as never;
  expectRefusal(() => new Picker(client, { service: 'web', ejection }), DiscoveryError, 'Did you mean "failures"?');
  const options = { locks: [new recipes.Mutex(client, { path: '/a' })], safetyMs: 5 };
  expectRefusal(() => new recipes.MultiLock(client, options), recipes.RecipeError, '"safetyMs"');
});

test('a constructor accepts an undefined option, and options that its parts do not have', () => {
  const options = { service: 'web', policy: new discovery.RoundRobin(), colour: undefined };
  expect(() => new discovery.Picker(client, options)).not.toThrow();
  expect(() => new recipes.MultiLock(client, { paths: ['/a', '/b'], safetyMs: 5 })).not.toThrow();
});
