import { randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { deferred, silent } from '@reeve/base';
import { type Coordination, connect } from '@reeve/client';
import { initialise } from '@reeve/task-store';
import { encodePrimary, encodeSpec, encodeStatus, Layout, MASTER_FEATURES } from '@reeve/tasks';
import { atTestEnd, startReeveCoordinator } from '@reeve/testkit';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { WakeWaiter } from '../src/durable-rpc/wake-waiter.ts';
import { type Suspension, SuspensionGate } from '../src/session/suspension-gate.ts';

jest.setTimeout(60_000);

const SERIAL = 'serial:account';
const VERSION_11 = MASTER_FEATURES.filter((feature) => feature !== 'kept_keys');
const NEVER = new AbortController().signal;
const sleeping: Suspension = { taskId: idOf(1), kind: 'handler', wake: {}, keptKeys: [], isCleaningUp: false };

let client: Coordination;

beforeAll(async () => {
  client = await connect({ servers: (await startReeveCoordinator()).address, sessionTimeoutMs: 30_000 });
  atTestEnd(() => client.close());
});

/** Opens a gate in a cluster that has one master with each list of features. */
async function openGate(...masters: readonly (readonly string[])[]) {
  const layout = new Layout(`/gate-${randomBytes(4).toString('hex')}`);
  await initialise(client, layout);
  for (const [at, features] of masters.entries()) {
    const record = encodePrimary({ masterId: `m${at}`, host: 'box', pid: 1, since: 0, features });
    await client.create(`${layout.masters}/m${at}`, record);
  }
  await client.create(layout.task(sleeping.taskId), encodeSpec(specOf({ keys: [SERIAL] })));
  const warned = deferred();
  const logger = { ...silent, warn: () => warned.resolve() };
  const waiter = new WakeWaiter({ client, layout, clock: Date, awaitChild: async () => {} });
  return { layout, warned: warned.promise, gate: new SuspensionGate({ client, layout, waiter, logger }) };
}

describe('SuspensionGate', () => {
  test('passes a suspension that a master of version 1.1 can enforce', async () => {
    const { gate } = await openGate(VERSION_11);
    expect(await gate.check(sleeping, NEVER)).toEqual({ kind: 'suspend' });
    expect(gate.isOpen(sleeping)).toBe(true);
  });

  test.each([{ keptKeys: [SERIAL] }, { isCleaningUp: true }])(
    'delays a suspension with %j until the last old master has left',
    async (fields) => {
      const { gate, layout, warned } = await openGate(MASTER_FEATURES, VERSION_11);
      const verdict = gate.check({ ...sleeping, ...fields }, NEVER);
      await warned;
      expect(gate.isOpen({ ...sleeping, ...fields })).toBe(false);
      await client.delete(`${layout.masters}/m1`);
      expect(await verdict).toEqual({ kind: 'suspend' });
    },
  );

  test('resumes a task whose wait ends while a master is old', async () => {
    const { gate } = await openGate(VERSION_11);
    const suspension = { ...sleeping, wake: { until: 0 }, keptKeys: [SERIAL] };
    expect(await gate.check(suspension, NEVER)).toEqual({ kind: 'resume' });
  });

  test('finds a wait for an ancestor', async () => {
    const { gate, layout } = await openGate(MASTER_FEATURES);
    const [parent, taskId] = [idOf(2), idOf(3)];
    await client.create(layout.task(parent), encodeSpec(specOf({})));
    await client.create(layout.task(taskId), encodeSpec(specOf({ parent })));
    expect(await gate.check({ ...sleeping, taskId, parent, wake: { allOf: [parent] } }, NEVER)).toMatchObject({
      kind: 'deadlock',
      message: expect.stringContaining(`its ancestor ${parent}`),
    });
  });

  test('finds an unfinished child that needs a serial key which its parent keeps', async () => {
    const { gate, layout } = await openGate(MASTER_FEATURES);
    const child = idOf(2);
    await client.create(layout.task(child), encodeSpec(specOf({ keys: [SERIAL] })));
    const suspension = { ...sleeping, wake: { allOf: [child] }, keptKeys: [SERIAL] };
    expect(await gate.check(suspension, NEVER)).toMatchObject({
      kind: 'deadlock',
      message: expect.stringContaining(SERIAL),
    });
    expect(await gate.check({ ...suspension, kind: 'workflow' }, NEVER)).toEqual({ kind: 'resume' });
    await client.create(layout.status(child), encodeStatus({ outcome: 'cancelled', attempts: 0, finishedAt: 1 }));
    expect(await gate.check(suspension, NEVER)).toEqual({ kind: 'suspend' });
  });

  test('finds a child that has taken over the deduplication key of a parent that is cleaning up', async () => {
    const { gate, layout } = await openGate(MASTER_FEATURES);
    const child = idOf(2);
    const unique = { key: 'a', hash: '0'.repeat(40), follows: sleeping.taskId };
    const parent = specOf({ unique: { key: unique.key, hash: unique.hash } });
    await client.setData(layout.task(sleeping.taskId), encodeSpec(parent));
    await client.create(layout.task(child), encodeSpec(specOf({ unique })));
    const suspension = { ...sleeping, wake: { anyOf: [child] }, isCleaningUp: true };
    expect(await gate.check(suspension, NEVER)).toMatchObject({ kind: 'deadlock' });
    await client.create(layout.task(idOf(3)), encodeSpec(specOf({})));
    expect(await gate.check({ ...suspension, taskId: idOf(3) }, NEVER)).toEqual({ kind: 'suspend' });
  });
});
