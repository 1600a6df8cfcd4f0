import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { AccessStore } from '@reeve/access';
import { connect as openSession } from '@reeve/client';
import {
  atTestEnd,
  freePort,
  startProcess,
  startReeveCoordinator,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { authInfo, authOf, identityOf } from './stage.ts';

test('under roles, a worker and an agent that start before the first master wait for it', async () => {
  const { address } = await startReeveCoordinator({ tickMs: 500 });
  const as = (role: string) => ({ env: { REEVE_CONNECT: address, REEVE_AUTH: authOf(role) } });
  const operate = async (...words: readonly string[]) =>
    expect(await new TestProcess(reeve(...words), as('operator')).exited).toMatchObject({ code: 0 });
  for (const role of ['operator', 'master', 'worker']) await operate('access', 'grant', role, authOf(role));
  await operate('access', 'apply');

  const worker = new TestProcess(reeve('worker', '--commands'), as('worker'));
  const agent = new TestProcess(reeve('agent', '--data-dir', temporaryDirectory()), as('worker'));
  await worker.line(/Start a master first/);
  expect((await agent.line(/.*cannot start yet.*/))[0]).toContain('Start a master first');
  await startProcess(reeve('master'), { ...as('master'), ready: /primary/ });
  await operate('submit', '--wait', '--', 'true');
  await agent.line(/Agent registered/);
}, 180_000);

test('with reeve.requireAclAt, processes that start before the roles wait, and one with the wrong role never registers', async () => {
  const [directory, port] = [temporaryDirectory(), await freePort()];
  const [config, roles] = [join(directory, 'zoo.cfg'), join(directory, 'roles.json')];
  const listener = `clientPort=${port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false`;
  writeFileSync(config, `dataDir=${directory}/data\n${listener}\nreeve.requireAclAt=/reeve\n`);
  const holders = ['operator', 'master', 'worker', 'submitter'].map((role) => [role, [authOf(role)]]);
  writeFileSync(roles, JSON.stringify(Object.fromEntries(holders)));
  await startProcess(reeve('coordinator', '--config', config), { ready: /coordinator started/i });
  const run = (role: string, ...words: readonly string[]) =>
    new TestProcess(reeve(...words), { env: { REEVE_CONNECT: `127.0.0.1:${port}`, REEVE_AUTH: authOf(role) } });

  const stranger = run('submitter', 'worker', '--commands');
  const master = run('master', 'master');
  const worker = run('worker', 'worker', '--commands');
  const grant = run('operator', 'access', 'grant', 'operator', authOf('operator'));
  expect(await grant.exited).toMatchObject({ code: 5 });
  const check = run('operator', 'access', 'check', 'world:anyone');
  const apply = run('operator', 'access', 'apply');
  for (const process of [stranger, master, worker, grant, check, apply])
    await process.line(/reeve access apply --roles/);
  await check.line(/Nothing to check/);

  expect(await run('operator', 'access', 'apply', '--roles', roles).exited).toMatchObject({ code: 0 });
  await master.line(/primary/);
  expect(await run('submitter', 'submit', '--wait', '--', 'true').exited).toMatchObject({ code: 0 });
  expect(await stranger.exited).toMatchObject({ code: 5 });
}, 180_000);

/** Starts a proxy that runs `work` before it forwards the first multi. Returns its address. */
async function beforeFirstMulti(port: number, work: () => Promise<unknown>) {
  const MULTI = 14;
  let done: Promise<unknown> | undefined;
  const server = createServer(async (client) => {
    const upstream = connect(port, '127.0.0.1');
    for (const socket of [client, upstream]) socket.on('error', () => {}).on('close', () => client.destroy());
    upstream.pipe(client);
    let unsent = Buffer.alloc(0);
    try {
      for await (const chunk of client) {
        unsent = Buffer.concat([unsent, chunk]);
        while (unsent.length >= 4 && unsent.length >= 4 + unsent.readInt32BE(0)) {
          const frame = unsent.subarray(0, 4 + unsent.readInt32BE(0));
          unsent = unsent.subarray(frame.length);
          if (frame.readInt32BE(8) === MULTI) done ??= work();
          await done;
          upstream.write(frame);
        }
      }
    } catch {
      // The process was killed at the end of the test.
    }
    upstream.destroy();
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  atTestEnd(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test.each([
  ['master', () => []],
  ['worker', () => ['--commands']],
  ['history', () => ['--data-dir', temporaryDirectory(), '--port', '0']],
])(
  '%s creates no open znode if the roles are applied while it starts',
  async (command, listFlags) => {
    const { address, port } = await startReeveCoordinator({ tickMs: 500 });
    const operator = await openSession({ servers: address, auth: authInfo('operator') });
    atTestEnd(() => operator.close());
    const store = new AccessStore(operator, '/reeve');
    const proxy = await beforeFirstMulti(port, () => store.create({ operator: [identityOf('operator')] }));

    const words = [command, ...listFlags(), '--json', '--connect', proxy, '--auth', authOf('operator')];
    await startProcess(reeve(...words), { ready: /"pid":\d+}$/m });

    expect(await store.read()).toMatchObject({ state: 'in effect' });
    expect(await store.openness(10_000)).toMatchObject({ open: 0, isSample: false });
  },
  180_000,
);
