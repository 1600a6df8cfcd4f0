import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { expect, jest, test } from '@jest/globals';
import { atTestEnd, freePort, startFaultProxy, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { startCoordinator } from '../../../apps/history/test/cluster.ts';
import { reeve } from '../fleet.ts';

const WAIT_MS = 60_000;
jest.setTimeout(2 * WAIT_MS);

/** Starts a proxy that resets the connection on the first request that creates `/reeve`. */
async function startLosingFirstWrite(port: number) {
  const state = { hasLost: false };
  const proxy = createServer((client) => {
    const server = connect(port, '127.0.0.1');
    const drop = () => [client, server].map((socket) => socket.destroy());
    for (const socket of [client, server]) socket.on('error', drop).on('close', drop);
    server.pipe(client);
    client.on('data', (chunk: Buffer) => {
      // Only a create carries an ACL.
      if (state.hasLost || !chunk.includes('anyone')) return void server.write(chunk);
      state.hasLost = true;
      drop();
    });
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  atTestEnd(() => void proxy.close());
  return { state, address: `127.0.0.1:${(proxy.address() as AddressInfo).port}` };
}

test('a master starts although its first write loses the connection', async () => {
  const { state, address } = await startLosingFirstWrite((await startCoordinator()).port);
  const master = new TestProcess(reeve('master', '--json', '--connect', address), {});
  await master.line(/"pid":\d+}$/m, WAIT_MS);
  expect(state.hasLost).toBe(true);
});

test('every long-running process waits for a coordinator that starts late', async () => {
  const proxy = await startFaultProxy((await startCoordinator()).port);
  await proxy.refuse();
  const quick = ['--session-timeout', '1s'];
  const processes = [
    ['master', ...quick],
    ['worker', '--commands', '--slots', '1', ...quick],
    ['agent', '--data-dir', temporaryDirectory(), ...quick],
    ['history', '--data-dir', temporaryDirectory(), '--port', '0', ...quick],
    ['console', '--port', '0'],
  ].map((words) => new TestProcess(reeve(...words, '--json', '--connect', proxy.address), {}));
  await Promise.all(processes.map((one) => one.line(/"event":"(start_retrying|registration_failed)"/, WAIT_MS)));
  await proxy.accept();
  await Promise.all(processes.map((one) => one.line(/"pid":\d+}$/m, WAIT_MS)));
  expect(processes.map(({ stdout }) => JSON.parse(stdout).connect)).toEqual(processes.map(() => proxy.address));
});

test('a relay waits for the first master', async () => {
  const common = ['--json', '--connect', `127.0.0.1:${(await startCoordinator()).port}`];
  const database = `postgres://app@127.0.0.1:${await freePort()}/shop`;
  const relay = new TestProcess(reeve('outbox', 'run', 'shop', '--database', database, ...common), {});
  await relay.line(/"event":"start_retrying"/, WAIT_MS);
  const master = new TestProcess(reeve('master', ...common), {});
  await Promise.all([master, relay].map((one) => one.line(/"pid":\d+}$/m, WAIT_MS)));
  expect(JSON.parse(relay.stdout)).toMatchObject({ outbox: 'shop' });
});

test('an agent waits for the first master and for its namespace, and logs no error', async () => {
  const common = ['--json', '--connect', `127.0.0.1:${(await startCoordinator()).port}`];
  const agents = ['default', 'images'].map(
    (name) => new TestProcess(reeve('agent', '-n', name, '--data-dir', temporaryDirectory(), ...common), {}),
  );
  await Promise.all(agents.map((one) => one.line(/"event":"start_retrying"/, WAIT_MS)));
  await new TestProcess(reeve('master', ...common), {}).line(/"pid":\d+}$/m, WAIT_MS);
  expect(await new TestProcess(reeve('namespaces', 'create', 'images', ...common), {}).exited).toMatchObject({
    code: 0,
  });
  await Promise.all(agents.map((one) => one.line(/"event":"agent_registered"/, WAIT_MS)));
  for (const { stderr } of agents) expect(stderr).not.toContain('agent_not_registered');
});

test.each([
  ['default', 5, 'Start a master first'],
  ['images', 3, 'reeve namespaces create images'],
])('an agent in the namespace %s fails with the cause after its start timeout', async (name, code, advice) => {
  const common = ['--connect', `127.0.0.1:${(await startCoordinator()).port}`, '--start-timeout', '1ms'];
  const agent = new TestProcess(reeve('agent', '-n', name, '--data-dir', temporaryDirectory(), ...common), {});
  expect(await agent.exited).toMatchObject({ code });
  expect(agent.stderr).toContain(advice);
});
