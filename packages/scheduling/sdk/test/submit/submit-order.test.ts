import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { Client, ClientError } from '@reeve/client';
import { LargeValues } from '@reeve/sdk-core/values/large-values';
import { startFaultProxy } from '@reeve/testkit';
import type { Reeve, TaskHandle } from '../../src/index.ts';
import { Stage } from '../stage.ts';

const keys = ['serial:x'];
const multi = Client.prototype.multi;

let stage: Stage;

beforeAll(async () => {
  stage = await Stage.open();
});

afterEach(() => void jest.restoreAllMocks());

/** Opens a connection whose next submit reads nothing before its write. */
async function openReeve(address = `127.0.0.1:${stage.port}`): Promise<Reeve> {
  const reeve = await stage.reeve({ connect: address });
  await reeve.submit('warm-up');
  return reeve;
}

/** The primary starts the tasks of a serial key in the order of their creation. */
async function expectCreatedInOrder(submits: readonly Promise<TaskHandle>[]): Promise<void> {
  const tasks = await Promise.all(submits);
  await stage.client.sync('/');
  const stats = await Promise.all(tasks.map(({ taskId }) => stage.client.exists(stage.layout.task(taskId))));
  const zxids = stats.map((stat) => stat?.czxid ?? Number.NaN);
  expect(zxids).toEqual([...zxids].sort((a, b) => a - b));
  expect(new Set(zxids).size).toBe(submits.length);
}

/** Fails the next write, and resolves once that has happened. */
function failNextWrite(code: 'connection_loss' | 'throttled_op' | 'no_auth'): Promise<void> {
  const failed = deferred();
  jest.spyOn(Client.prototype, 'multi').mockImplementationOnce(async () => {
    setImmediate(failed.resolve);
    throw new ClientError({ code, outcome: 'unknown' }, 'Injected failure.');
  });
  return failed.promise;
}

/** Holds back all writes until `release`. `sent` resolves when `count` of them are in flight. */
function holdWrites(count: number) {
  const [sent, released] = [deferred(), deferred()];
  let held = 0;
  jest.spyOn(Client.prototype, 'multi').mockImplementation(async function (this: Client, ...args) {
    held += 1;
    if (held === count) sent.resolve();
    await released.promise;
    return multi.apply(this, args);
  });
  return { sent: sent.promise, release: released.resolve };
}

let uniqueKeys = 0;
const submitters = {
  plain: (reeve: Reeve) => reeve.submit('job', null, { keys }),
  unique: (reeve: Reeve) => reeve.submit('job', null, { keys, unique: `key-${uniqueKeys++}` }),
  signal: (reeve: Reeve) => reeve.submit('job', null, { keys, unique: `key-${uniqueKeys++}`, signal: { name: 's' } }),
  batch: async (reeve: Reeve) => (await reeve.submitAll([0, 1].map(() => ({ handler: 'job', keys }))))[1] as TaskHandle,
};
const kinds = Object.keys(submitters) as (keyof typeof submitters)[];

describe('concurrent submits with one serial key', () => {
  test.each(kinds.flatMap((first) => kinds.map((second) => [first, second] as const)))(
    'a %s submit that is retried stays ahead of a later %s submit',
    async (first, second) => {
      const reeve = await openReeve();
      const failed = failNextWrite('connection_loss');
      const earlier = submitters[first](reeve);
      await failed;
      await expectCreatedInOrder([earlier, submitters[second](reeve)]);
    },
  );

  test.each(['plain', 'unique'] as const)('%s submits are pipelined', async (kind) => {
    const reeve = await openReeve();
    const { sent, release } = holdWrites(20);
    const submits = Array.from({ length: 20 }, () => submitters[kind](reeve));
    await sent;
    release();
    await expectCreatedInOrder(submits);
  });

  test.each(['connection', 'session'])('keep their order when the %s is lost', async (lost) => {
    const proxy = await startFaultProxy(stage.port);
    const reeve = await openReeve(proxy.address);
    const submitSome = () => Array.from({ length: 20 }, (_, at) => submitters[at % 5 ? 'plain' : 'unique'](reeve));
    const sent = deferred<Client>();
    jest.spyOn(Client.prototype, 'multi').mockImplementation(function (this: Client, ...args) {
      sent.resolve(this);
      return multi.apply(this, args);
    });
    proxy.stall();
    const before = [submitters.plain(reeve), ...submitSome()];
    const client = await sent.promise;
    await proxy.refuse();
    if (lost === 'session') await client.close();
    const during = submitSome();
    proxy.resume();
    await proxy.accept();
    await before[0];
    await expectCreatedInOrder([...before, ...during, ...submitSome()]);
  });

  test('a retry does not hold up other keys', async () => {
    const reeve = await openReeve();
    const { sent, release } = holdWrites(2);
    const failed = failNextWrite('throttled_op');
    const earlier = submitters.plain(reeve);
    await failed;
    const other = reeve.submit('job', null, { keys: ['serial:y'] });
    await sent;
    release();
    await Promise.all([earlier, other]);
  });

  test('a submit with two keys orders the submits of both', async () => {
    const reeve = await openReeve();
    const failed = failNextWrite('connection_loss');
    const earlier = submitters.plain(reeve);
    await failed;
    const later = [[...keys, 'serial:y'], ['serial:y']].map((own) => reeve.submit('job', null, { keys: own }));
    await expectCreatedInOrder([earlier, ...later]);
  });

  test('a submit that is refused or aborted lets the later ones continue', async () => {
    const reeve = await openReeve();
    void failNextWrite('no_auth');
    await expect(submitters.plain(reeve)).rejects.toMatchObject({ code: 'refused' });

    const failed = failNextWrite('connection_loss');
    const earlier = submitters.plain(reeve);
    await failed;
    const caller = new AbortController();
    const aborted = reeve.submit('job', null, { keys, signal: caller.signal });
    const later = submitters.plain(reeve);
    caller.abort();
    await expect(aborted).rejects.toMatchObject({ code: 'aborted' });
    await expectCreatedInOrder([earlier, later]);
  });

  test('the wait for an earlier submit ends with the timeout', async () => {
    const reeve = await openReeve();
    const { sent, release } = holdWrites(1);
    const earlier = submitters.batch(reeve);
    await sent;
    const timedOut = reeve.submitAll([{ handler: 'job', keys }], { timeoutMs: 1 });
    await expect(timedOut).rejects.toMatchObject({ code: 'deadline_exceeded' });
    const later = submitters.plain(reeve);
    release();
    await expectCreatedInOrder([earlier, later]);
  });

  test('a large payload whose write is retried stays ahead', async () => {
    const reeve = await openReeve();
    const blob = { id: 'id', bytes: 2_000_002, sha256: '0'.repeat(64), preview: 'x' };
    jest.spyOn(LargeValues.prototype, 'store').mockResolvedValue(blob);
    const failed = failNextWrite('connection_loss');
    const earlier = reeve.submit('job', 'x'.repeat(2_000_000), { keys });
    await failed;
    await expectCreatedInOrder([earlier, submitters.plain(reeve)]);
  });
});

test.each([
  ['debounce', { debounce: { key: 'd', wait: '5s' } }],
  // biome-ignore lint/suspicious/noThenProperty: the name of the option
  ['replace', { unique: { key: 'r', then: 'replace' as const } }],
])('a retried submit with %s does not replace a later one', async (_, options) => {
  const reeve = await openReeve();
  const failed = failNextWrite('connection_loss');
  const earlier = reeve.submit('job', 1, options);
  await failed;
  const tasks = await Promise.all([earlier, reeve.submit('job', 2, options)]);
  const codes = await Promise.all(tasks.map(async (task) => (await task.describe()).status?.error?.code));
  expect(codes).toEqual(['replaced', undefined]);
});
