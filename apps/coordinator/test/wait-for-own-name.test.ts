import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { parseZooCfg } from '@reeve/server';
import { temporaryDirectory } from '@reeve/testkit';
import { waitForOwnNames } from '../src/wait-for-own-name.ts';

const MEMBERS = 'server.1=zk-0.zk:2888:3888\nserver.2=zk-1.zk:2888:3888\nserver.3=zk-2.zk:2888:3888\n';

/** Waits as member 2, whose probes fail with these codes in turn. Returns the probed hosts and the log events. */
async function wait(settings: string, codes: readonly string[], timeoutMs = 60_000) {
  const directory = temporaryDirectory();
  writeFileSync(join(directory, 'myid'), '2');
  const { config } = parseZooCfg(`dataDir=${directory}\nclientPort=2181\n${settings}`, 'zoo.cfg');
  const probed: string[] = [];
  const events: unknown[] = [];
  const probe = async (host: string) => {
    const code = codes[probed.push(host) - 1];
    if (code !== undefined) throw Object.assign(new Error(code), { code });
  };
  const logger = { ...silent, warn: (facts: object) => void events.push(facts) };
  await waitForOwnNames(config, { logger, probe, timeoutMs });
  return { probed, events };
}

test('waitForOwnNames() retries a name that is unknown or stale, and warns once', async () => {
  const { probed, events } = await wait(MEMBERS, ['ENOTFOUND', 'EADDRNOTAVAIL']);
  expect(probed).toEqual(['zk-1.zk', 'zk-1.zk', 'zk-1.zk']);
  expect(events).toMatchObject([{ event: 'own_name_unresolved', host: 'zk-1.zk', reason: 'ENOTFOUND' }]);
});

test('waitForOwnNames() leaves other errors, and a name that never resolves, to the listener', async () => {
  expect((await wait(MEMBERS, ['EACCES'])).probed).toHaveLength(1);
  expect((await wait(MEMBERS, Array(100).fill('EAI_AGAIN'), 1)).probed.length).toBeLessThan(100);
});

test.each([
  ['a standalone coordinator', 'clientPortAddress=typo.example\n'],
  ['a member that listens on all interfaces', `${MEMBERS}quorumListenOnAllIPs=true\n`],
  ['a member with an IP address', MEMBERS.replace('zk-1.zk', '127.0.0.2')],
])('waitForOwnNames() does not wait for %s', async (_, settings) => {
  expect((await wait(settings, [])).probed).toEqual([]);
});
