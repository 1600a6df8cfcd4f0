import { beforeAll, expect, test } from '@jest/globals';
import { type Client, connect as openSession } from '@reeve/client';
import { connect, type Reeve, type TaskId } from '@reeve/sdk';
import { TaskStore } from '@reeve/task-store';
import { encodeStatus, findValue, Layout } from '@reeve/tasks';
import { atTestEnd, eventually, startReeveCoordinator, TestProcess } from '@reeve/testkit';
import { Member, reeve } from '../fleet.ts';
import { parseLines } from '../json-output.ts';

const layout = new Layout();

interface Side {
  readonly address: string;
  readonly client: Client;
}

let source: Side;
let target: Side;
let sdk: Reeve;
const timed: TaskId[] = [];
const serial: TaskId[] = [];

async function open(): Promise<Side> {
  const { address } = await startReeveCoordinator();
  const client = await openSession({ servers: address });
  atTestEnd(() => client.close());
  return { address, client };
}

async function migrate(from: Side, to: Side, ...words: readonly string[]) {
  const sides = ['--from', from.address, '--to', to.address];
  const command = new TestProcess(reeve('migrate', ...sides, '--all-persistent', '--verify', '--json', ...words), {});
  expect({ ...(await command.exited), stderr: command.stderr }).toMatchObject({ code: 0 });
  return parseLines(command.stdout);
}

async function readSpecs({ client }: Side, taskIds: readonly TaskId[]) {
  return (await new TaskStore(client, layout).readSpecs(taskIds)).filter((spec) => spec.kind === 'found');
}

beforeAll(async () => {
  [source, target] = await Promise.all([open(), open()]);
  const master = new Member('master', 'one', ['--connect', source.address]);
  master.start();
  await master.ready();
  sdk = await connect({ connect: source.address });
  atTestEnd(() => sdk.close());
  await eventually(() => sdk.schedules.put('once', { every: '1s', times: 1, task: { handler: 'job' } }), {
    what: 'the master is primary',
  });
  await eventually(async () => (await sdk.schedules.get('once')).runsLeft === 0, { what: 'the schedule has run' });
  await master.stop();
  for (const options of [{ delay: '1h' }, { startWithin: '1h' }, { delay: '1h', deadline: '2h' }, { deadline: '1h' }])
    timed.push((await sdk.submit('job', null, options)).taskId);
  const retried = timed.at(-1) as TaskId;
  for (const _ of ['first', 'second']) {
    await source.client.create(layout.status(retried), encodeStatus({ outcome: 'failed', attempts: 1, finishedAt: 1 }));
    await sdk.task(retried).retry();
  }
  // Single submits, and batches whose tasks share a zxid.
  for (const length of [1, 1, 150, 1, 1, 3, 1]) {
    const tasks = await sdk.submitAll(Array.from({ length }, () => ({ handler: 'job', keys: ['serial:account'] })));
    serial.push(...tasks.map(({ taskId }) => taskId));
  }
  await migrate(source, target);
}, 90_000);

test('a migration keeps the due times, deadlines and run numbers of tasks', async () => {
  const read = async (side: Side) => (await readSpecs(side, timed)).map((spec) => [findValue(spec), spec.version]);
  expect((await read(source)).map(([, version]) => version)).toEqual([0, 0, 0, 2]);
  expect(await read(target)).toEqual(await read(source));
});

test('a migration keeps the order of a serial key', async () => {
  const specs = await readSpecs(target, serial);
  const places = specs.map(({ czxid, value }, at) => ({ taskId: serial[at], czxid, position: value.position ?? 0 }));
  const ordered = places.toReversed().sort((a, b) => a.czxid - b.czxid || a.position - b.position);
  expect(ordered.map(({ taskId }) => taskId)).toEqual(serial);
});

test('a migration keeps the progress of a schedule', async () => {
  const copy = await connect({ connect: target.address });
  expect(await copy.schedules.get('once')).toMatchObject({ runsLeft: 0, next: [] });
  await copy.close();
});

test('a repeated migration and a rollback rewrite no task', async () => {
  expect((await migrate(source, target, '--continue'))[0]).toMatchObject({ created: 0, dataSet: 0 });
  expect((await migrate(target, source, '--continue'))[0]).toMatchObject({ created: 0, dataSet: 0 });
});
