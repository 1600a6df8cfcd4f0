import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { startApacheZooKeeper, startReeveCoordinator, temporaryDirectory } from '@reeve/testkit';
import { CASE_DEADLINE_MS, type ForeignCases } from '../foreign-cases.ts';
import { casesOf, compileCases, requireJava, startCaseGroup } from '../java/java.ts';
import { requireKazoo, startKazoo } from '../kazoo/kazoo.ts';

requireJava();
requireKazoo();

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
/** The server's users, including kazoo's, and the credentials of the Java clients. */
const JAAS = `
  Server { ${MODULE} user_super="super_secret" user_jaasuser="jaas_password" user_ann="pw" user_bob="hi"; };
  Ann { ${MODULE} username="ann" password="pw"; };
  Bob { ${MODULE} username="bob" password="hi"; };
  Wrong { ${MODULE} username="ann" password="guess"; };
`;

const kazooCases = ['TestLegacySASLDigestAuthentication', 'TestSASLDigestAuthentication'].flatMap((group) =>
  ['test_connect_sasl_auth', 'test_invalid_sasl_auth'].map((name) => `test_sasl.py::${group}::${name}`),
);

const PROVIDER = 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider';
const ENGINES = ['Apache ZooKeeper', 'Reeve'] as const;

async function startEngines(jaasProperty: string) {
  return {
    'Apache ZooKeeper': await startApacheZooKeeper({ config: [PROVIDER], properties: [jaasProperty] }),
    Reeve: await startReeveCoordinator({ config: [PROVIDER, jaasProperty] }),
  };
}

describe('SASL authentication', () => {
  let java: Readonly<Record<(typeof ENGINES)[number], ForeignCases>>;
  let kazoo: ForeignCases;

  beforeAll(async () => {
    const classes = await compileCases();
    const file = join(temporaryDirectory(), 'jaas.conf');
    writeFileSync(file, JAAS);
    const properties = [`java.security.auth.login.config=${file}`];
    const started = await startEngines(properties[0] as string);
    const start = (engine: (typeof ENGINES)[number]) =>
      startCaseGroup({ chapter: 'sasl', classes, properties, engine: started[engine] });
    java = { 'Apache ZooKeeper': await start('Apache ZooKeeper'), Reeve: await start('Reeve') };
    kazoo = await startKazoo(started.Reeve, kazooCases);
  }, CASE_DEADLINE_MS);

  describe.each(ENGINES)('of Java clients to %s:', (engine) => {
    test.each(casesOf('sasl'))(
      '%s',
      async (name) => expect(await java[engine].outcome(name)).toBe('passed'),
      CASE_DEADLINE_MS,
    );
  });

  test.each(kazooCases)(
    "in kazoo's own tests: %s",
    async (name) => expect(await kazoo.outcome(name)).toBe('passed'),
    CASE_DEADLINE_MS,
  );
});
