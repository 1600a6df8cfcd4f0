import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect as connectClient } from '@reeve/client';
import { startReeve } from '@reeve/library/testing';
import { connect, type Reeve, type TaskHandle, type TaskStatus } from '@reeve/sdk';
import { existAll } from '@reeve/task-store';
import { Layout, type TaskId } from '@reeve/tasks';
import { atTestEnd, eventually, startProcess, type TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve as command } from '../../e2e/fleet.ts';
import { programKey } from '../../e2e/program-key.ts';
import { forgetAnswers, type Language, languages, startBrokenProxy } from './languages.ts';

// Long enough for a first build of the Go worker.
jest.setTimeout(300_000);

let reeve: Reeve;
let address = '';
let key = '';

beforeAll(async () => {
  const started = await startReeve({ history: true });
  atTestEnd(started.stop);
  address = started.connect;
  reeve = await connect({ connect: address });
  atTestEnd(() => reeve.close());
  key = await programKey(address);
}, 60_000);

/** Starts a console process that a test can kill. */
async function startConsole(keyFile: string) {
  const argv = command('console', '--connect', address, '--port', '0', '--json', '--key-file', keyFile);
  const process = await startProcess(argv, { ready: /"readOnly".*\n/, readyDeadlineMs: 60_000 });
  const { port } = JSON.parse(process.stdout) as { port: number };
  return { process, port, key };
}

/** This many checkpoints of 60,000 bytes exceed a console's request limit. */
const HOARDS = 300;

/** Far more polls than the first test's tasks need. */
const TURNS_MAX = 150;

/** Returns the number of worker polls that a console has served. */
async function turnsAt(port: number, key = ''): Promise<number> {
  const answer = await fetch(`http://127.0.0.1:${port}/metrics`, { headers: { authorization: `Bearer ${key}` } });
  const counts = (await answer.text()).matchAll(/^reeve_console_requests_total\{route="[^"]+\/turn".*\} (\d+)$/gm);
  return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
}

describe.each(languages)('workers in $name', (language: Language) => {
  const queue = language.name;
  let start: (name: string, link: string, settings?: Readonly<Record<string, string>>) => Promise<TestProcess>;
  const ledger = join(temporaryDirectory(), 'ledger');
  const keyFile = join(temporaryDirectory(), 'key');

  beforeAll(async () => {
    writeFileSync(ledger, '');
    const { argv, env } = await language.prepare();
    start = async (name, link, settings) => {
      const own = { ...env, NAME: name, QUEUE: queue, LEDGER: ledger, REEVE_CONSOLE: link, ...settings };
      const worker = await startProcess(argv, { env: own });
      await eventually(() => /is registered/.test(worker.stderr), {
        what: `${name} is registered`,
        deadlineMs: 30_000,
      });
      return worker;
    };
  });

  test('support every handler feature, and shut down gracefully', async () => {
    const { port, key } = await startConsole(keyFile);
    const worker = await start('one', `http://127.0.0.1:${port}/#key=${key}`);
    const later = async (header: string) =>
      (await reeve.submit('later', header, { queue, keys: ['api:a'] })).finished();
    expect(await later('0')).toMatchObject({ outcome: 'succeeded', result: 2, deferrals: 2 });
    expect(await later('soon')).toMatchObject({
      outcome: 'failed',
      error: { message: expect.stringMatching(/"soon"/) },
    });
    const steps = await reeve.submit('steps', {}, { queue, retries: 5 });
    expect(await steps.result()).toEqual({ done: 3, attempt: 3 });
    const { attempts, published } = await steps.describe();
    const chunks = (await Readable.from(steps.stream('out')).toArray()).map(({ value }) => value.trim());
    expect([published, chunks]).toEqual([3, Array.from({ length: 30 }, (_, index) => `3.${index}`)]);
    expect(attempts).toMatchObject([{ message: /after step 1/ }, { message: /after step 2/ }, { code: 'succeeded' }]);

    const hopeless = await reeve.submit('hopeless', {}, { queue, retries: 5 });
    expect(await hopeless.finished()).toMatchObject({ outcome: 'failed', attempts: 1 });
    for (const what of ['state', 'result']) {
      const unfit = await reeve.submit('unfit', what, { queue, retries: 5 });
      const message = expect.stringContaining(` ${what} `);
      expect(await unfit.finished()).toMatchObject({ outcome: 'failed', attempts: 1, error: { message } });
    }
    const late = await reeve.submit('patient', {}, { queue, timeoutMs: 200 });
    expect(await late.finished()).toMatchObject({ outcome: 'failed', error: { code: 'timed_out' } });

    const patient = await reeve.submit('patient', {}, { queue });
    await eventually(async () => (await patient.describe()).progress?.note === 'waiting', {
      what: 'the task reports progress',
      deadlineMs: 30_000,
    });
    await patient.cancel({ by: 'ada' });
    expect(await patient.finished()).toMatchObject({ outcome: 'cancelled', cancellation: { by: 'ada' } });

    expect(await turnsAt(port, key)).toBeLessThan(TURNS_MAX);

    const child = await reeve.submit('child', { a: 1, b: 2 }, { queue });
    expect(await reeve.task((await child.result()) as never).result()).toBe(3);

    const last = await reeve.submit('note', {}, { queue });
    await eventually(() => readFileSync(ledger, 'utf8').includes(last.taskId), { what: 'the last task runs' });
    worker.kill('SIGTERM');
    expect(await last.finished()).toMatchObject({ outcome: 'succeeded', attempts: 1 });
    expect(await worker.exited).toEqual({ code: 0, signal: null });
  });

  test('resend each checkpoint until it is stored, in bounded requests, when responses are lost', async () => {
    const { port, key } = await startConsole(keyFile);
    const sizes: number[] = [];
    const lossy = await forgetAnswers(port, 7, (bytes) => sizes.push(bytes));
    const link = `http://127.0.0.1:${lossy}/#key=${key}`;
    const settings = { SLOTS: `${HOARDS}`, LEASE_MS: '15000' };
    const first = await start('hoarder', link, settings);
    const tasks = await reeve.submitAll(Array.from({ length: HOARDS }, () => ({ handler: 'hoard', queue })));
    const client = await connectClient({ servers: address });
    atTestEnd(() => client.close());
    const layout = new Layout('/reeve');
    const paths = tasks.map(({ taskId }) => layout.checkpoint(taskId as TaskId));
    const areKept = async () => (await existAll(client, paths)).every((isThere) => isThere);
    await eventually(areKept, { what: 'all states are kept', deadlineMs: 60_000 });
    // Stored checkpoints are not resent, so the worker sends only heartbeats.
    await eventually(() => (sizes.at(-1) ?? 0) < 200_000, {
      what: 'the worker sends no more checkpoints',
      deadlineMs: 30_000,
    });
    expect(Math.max(...sizes)).toBeLessThan(1024 * 1024);
    expect(first.stderr.match(/is registered/g)).toHaveLength(1);

    first.kill('SIGKILL');
    const successor = await start('successor', link, settings);
    const results = await Promise.all(tasks.map((task) => task.result()));
    expect(results).toEqual(tasks.map(() => 60_000));
    successor.kill('SIGTERM');
    await successor.exited;
  }, 150_000);

  test('fail over from proxies that answer with an error or a web page', async () => {
    const proxies = await Promise.all([502, 503, 504, 302, 200].map(startBrokenProxy));
    const ports = [...proxies, (await startConsole(keyFile)).port];
    const worker = await start(
      'behind-proxies',
      `${ports.map((port) => `http://127.0.0.1:${port}`).join()}/#key=${key}`,
    );
    expect(await (await reeve.submit('add', { a: 1, b: 2 }, { queue })).result()).toBe(3);
    worker.kill('SIGTERM');
    await worker.exited;
  });

  test('fail over from a frozen console without losing running attempts', async () => {
    const [first, second] = [await startConsole(keyFile), await startConsole(keyFile)];
    const link = `http://127.0.0.1:${first.port},http://127.0.0.1:${second.port}/#key=${first.key}`;
    const worker = await start('mover', link, { LEASE_MS: '18000' });
    const patient = await reeve.submit('patient', {}, { queue });
    const isRunning = async () => (await patient.describe()).progress?.note === 'waiting';
    await eventually(isRunning, { what: 'the task starts', deadlineMs: 30_000 });
    first.process.kill('SIGSTOP');
    const sum = await reeve.submit('add', { a: 1, b: 2 }, { queue });
    expect(await sum.result()).toBe(3);
    const turns = await eventually(() => turnsAt(second.port, second.key), {
      what: 'the worker polls the second console',
      deadlineMs: 30_000,
    });
    // The first console's late requests must not take the worker back.
    first.process.kill('SIGCONT');
    await eventually(async () => (await turnsAt(second.port, second.key)) > turns, {
      what: 'the worker keeps polling the second console',
      deadlineMs: 30_000,
    });
    await patient.cancel();
    expect(await patient.finished()).toMatchObject({ outcome: 'cancelled', attempts: 1 });
    expect(worker.stderr.match(/is registered/g)).toHaveLength(1);
    worker.kill('SIGTERM');
    await worker.exited;
  });

  test('lose no task and never start an at-most-once task twice, under crashes, freezes and lost responses', async () => {
    const [first, second] = [await startConsole(keyFile), await startConsole(keyFile)];
    const ports = [await forgetAnswers(first.port, 5), await forgetAnswers(second.port, 5)];
    const link = `${ports.map((port) => `http://127.0.0.1:${port}`).join(',')}/#key=${first.key}`;
    const workers = await Promise.all([
      ...['a', 'b'].map((name) => start(name, link)),
      // A busy machine must not expire the leases of the workers that survive.
      ...['c', 'd'].map((name) => start(name, link, { LEASE_MS: '18000' })),
    ]);
    const adding = Array.from({ length: 300 }, (_, a) => ({ handler: 'add', payload: { a, b: 1 }, queue }));
    const noting = Array.from({ length: 100 }, () => ({ handler: 'note', repeat: 'once' as const, queue }));
    const notes = await reeve.submitAll(noting);
    const sums = await reeve.submitAll(adding);
    const [killed, frozen] = workers as [TestProcess, TestProcess];
    await eventually(() => readFileSync(ledger, 'utf8').length > 500, { what: 'some tasks have run' });
    killed.kill('SIGKILL');
    frozen.kill('SIGSTOP');
    first.process.kill('SIGKILL');

    const finish = (tasks: readonly TaskHandle[]) => Promise.all(tasks.map((task) => task.finished()));
    const results = (await finish(sums)).map((status: TaskStatus) => status.result);
    expect(results).toEqual(adding.map(({ payload }) => payload.a + 1));
    const ran = readFileSync(ledger, 'utf8').trim().split('\n');
    expect(new Set(ran).size).toBe(ran.length);
    const outcomes = (await finish(notes)).map(({ outcome }) => outcome);
    const lost = outcomes.filter((outcome) => outcome === 'lost').length;
    // At most the attempts that the two killed processes held.
    expect(lost).toBeLessThanOrEqual(8);
    expect(outcomes.filter((outcome) => outcome === 'succeeded')).toHaveLength(notes.length - lost);

    frozen.kill('SIGCONT');
    const isBack = () => (frozen.stderr.match(/is registered/g) ?? []).length > 1;
    await eventually(isBack, { what: 'the frozen worker registers again', deadlineMs: 30_000 });
  });
});
