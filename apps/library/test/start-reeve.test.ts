import { readdirSync } from 'node:fs';
import { createConnection } from 'node:net';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from '@jest/globals';
import { atTestEnd, eventually, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { connect as connectTo, runWorker } from '../src/index.ts';
import { type StartReeveOptions, startReeve } from '../src/testing.ts';

const fixture = (name: string) => fileURLToPath(new URL(`./fixtures/${name}`, import.meta.url));

/** Whether a server still listens on the address. */
function isServed(connect: string): Promise<boolean> {
  const [host, port] = connect.split(':');
  return new Promise((resolve) => {
    const socket = createConnection({ host, port: Number(port) });
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
    socket.once('connect', () => socket.destroy());
  });
}

async function start(options: StartReeveOptions) {
  const started = await startReeve(options);
  atTestEnd(started.stop);
  return started;
}

describe('startReeve()', () => {
  test('runs commands, and handlers in the process of the test', async () => {
    const { reeve } = await start({ handlers: { pid: () => process.pid } });
    const [handled, command] = await Promise.all([reeve.submit('pid'), reeve.submitCommand(['echo', 'hello'])]);
    expect(await handled.result()).toBe(process.pid);
    expect(await command.result()).toMatchObject({ stdout: 'hello\n' });
  });

  test('runs handler modules in child processes', async () => {
    const { reeve } = await start({ handlers: fixture('handlers.mjs') });
    const task = await reeve.submit('pid');
    expect(await task.result()).not.toBe(process.pid);
  });

  test('rejects with the reason when it cannot start', async () => {
    await expect(startReeve({ handlers: fixture('missing.mjs') })).rejects.toThrow(/missing\.mjs/);
  });

  test('stops listening after stop()', async () => {
    const { connect, stop } = await startReeve();
    expect(await isServed(connect)).toBe(true);
    await Promise.all([stop(), stop()]);
    expect(await isServed(connect)).toBe(false);
  });

  // dependency-cruiser cannot parse `await using`, which calls the same method.
  test('Symbol.asyncDispose drains a worker, closes a client and stops the cluster', async () => {
    const cluster = await start({});
    const [started, finish] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
    const hold = () => {
      started.resolve();
      return finish.promise;
    };
    const client = await connectTo({ connect: cluster.connect });
    const worker = await runWorker({ connect: cluster.connect, handlers: { hold }, signals: [] });
    atTestEnd(() => Promise.all([worker.stop(), client.close()]).then(() => {}));
    const task = await client.submit('hold');
    await started.promise;
    const drained = worker[Symbol.asyncDispose]();
    setImmediate(() => finish.resolve('finished'));
    await drained;
    expect(await task.result()).toBe('finished');
    expect(await client.workers()).toHaveLength(1);
    await client[Symbol.asyncDispose]();
    await expect(client.status()).rejects.toMatchObject({ code: 'closed' });
    await cluster[Symbol.asyncDispose]();
    expect(await isServed(cluster.connect)).toBe(false);
  });

  test('exits and deletes its data when the test crashes', async () => {
    const TMPDIR = temporaryDirectory();
    const crashed = new TestProcess([process.execPath, fixture('crashing-test.mjs')], { env: { TMPDIR } });
    expect(await crashed.exited).toMatchObject({ signal: 'SIGKILL' });
    await eventually(async () => !(await isServed(crashed.stdout.trim())), { what: 'the test server exits' });
    await eventually(() => readdirSync(TMPDIR).length === 0, { what: 'its files are deleted' });
  });
});
