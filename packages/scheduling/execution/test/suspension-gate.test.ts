import { randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { type Coordination, connect } from '@reeve/client';
import { initialise, WaitChecker } from '@reeve/task-store';
import { encodeSpec, encodeStatus, Layout } from '@reeve/tasks';
import { atTestEnd, startReeveCoordinator } from '@reeve/testkit';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { checkSuspension, mayDeadlock, type Suspension } from '../src/session/suspension-gate.ts';

jest.setTimeout(60_000);

const SERIAL = 'serial:account';
const NEVER = new AbortController().signal;
const sleeping: Suspension = { taskId: idOf(1), kind: 'handler', wake: {}, keptKeys: [], isCleaningUp: false };

let client: Coordination;

beforeAll(async () => {
  client = await connect({ servers: (await startReeveCoordinator()).address, sessionTimeoutMs: 30_000 });
  atTestEnd(() => client.close());
});

async function openGate() {
  const layout = new Layout(`/gate-${randomBytes(4).toString('hex')}`);
  await initialise(client, layout);
  await client.create(layout.task(sleeping.taskId), encodeSpec(specOf({ keys: [SERIAL] })));
  return {
    layout,
    check: (suspension: Suspension) => checkSuspension(suspension, () => new WaitChecker(client, layout), NEVER),
  };
}

describe('checkSuspension()', () => {
  test('passes a suspension that awaits no task', async () => {
    const { check } = await openGate();
    expect(await check(sleeping)).toEqual({ kind: 'suspend' });
    expect(mayDeadlock(sleeping)).toBe(false);
  });

  test('finds a wait for an ancestor', async () => {
    const { check, layout } = await openGate();
    const [parent, taskId] = [idOf(2), idOf(3)];
    await client.create(layout.task(parent), encodeSpec(specOf({})));
    await client.create(layout.task(taskId), encodeSpec(specOf({ parent })));
    expect(await check({ ...sleeping, taskId, parent, wake: { allOf: [parent] } })).toMatchObject({
      kind: 'deadlock',
      message: expect.stringContaining(`its ancestor ${parent}`),
    });
  });

  test('finds an unfinished child that needs a serial key which its parent keeps', async () => {
    const { check, layout } = await openGate();
    const child = idOf(2);
    await client.create(layout.task(child), encodeSpec(specOf({ keys: [SERIAL] })));
    const suspension = { ...sleeping, wake: { allOf: [child] }, keptKeys: [SERIAL] };
    expect(await check(suspension)).toMatchObject({
      kind: 'deadlock',
      message: expect.stringContaining(SERIAL),
    });
    expect(await check({ ...suspension, kind: 'workflow' })).toEqual({ kind: 'resume' });
    await client.create(layout.status(child), encodeStatus({ outcome: 'cancelled', attempts: 0, finishedAt: 1 }));
    expect(await check(suspension)).toEqual({ kind: 'suspend' });
  });

  test('reads the ancestors again after a failed try, because one may have released its key', async () => {
    const { check, layout } = await openGate();
    const [parent, taskId, child] = [sleeping.taskId, idOf(2), idOf(3)];
    await client.create(layout.task(taskId), encodeSpec(specOf({ parent })));
    await client.create(layout.task(child), encodeSpec(specOf({ keys: [SERIAL] })));
    const suspension = { ...sleeping, taskId, parent, wake: { allOf: [child] } };
    expect(await check(suspension)).toEqual({ kind: 'suspend', blockedSince: expect.any(Number) });
    const failing = jest.spyOn(WaitChecker.prototype, 'check').mockImplementationOnce(async () => {
      await client.create(layout.status(parent), encodeStatus({ outcome: 'cancelled', attempts: 0, finishedAt: 1 }));
      throw new Error('The connection was lost');
    });
    expect(await check(suspension)).toEqual({ kind: 'suspend' });
    expect(failing).toHaveBeenCalledTimes(1);
    failing.mockRestore();
  });

  test('finds a child that has taken over the deduplication key of a parent that is cleaning up', async () => {
    const { check, layout } = await openGate();
    const child = idOf(2);
    const unique = { key: 'a', hash: '0'.repeat(40), follows: sleeping.taskId };
    const parent = specOf({ unique: { key: unique.key, hash: unique.hash } });
    await client.setData(layout.task(sleeping.taskId), encodeSpec(parent));
    await client.create(layout.task(child), encodeSpec(specOf({ unique })));
    const suspension = { ...sleeping, wake: { anyOf: [child] }, isCleaningUp: true };
    expect(await check(suspension)).toMatchObject({ kind: 'deadlock' });
    await client.create(layout.task(idOf(3)), encodeSpec(specOf({})));
    expect(await check({ ...suspension, taskId: idOf(3) })).toEqual({ kind: 'suspend' });
  });
});
