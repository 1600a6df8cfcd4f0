import { afterEach, beforeAll, describe, expect, jest, test } from '@jest/globals';
import { ClientError } from '@reeve/client';
import { ChildTasks, childId } from '@reeve/sdk-core/children/child-tasks';
import { BlobClient, hashBlob, toUnavailableError } from '@reeve/task-store';
import { atTestEnd } from '@reeve/testkit';
import type { Reeve } from '../../src/index.ts';
import { Stage } from '../stage.ts';

const LARGE = 'x'.repeat(300_000);
const BLOB = { id: 'id', bytes: LARGE.length, sha256: hashBlob(LARGE), preview: 'x' };
const THROTTLED = new ClientError({ code: 'throttled_op', outcome: 'failed' }, 'throttled');
const REFUSED = { kind: 'failed', facts: { code: 'refused' } };

let stage: Stage;
let reeve: Reeve;
let children: ChildTasks;

beforeAll(async () => {
  stage = await Stage.open();
  reeve = await stage.reeve();
  children = new ChildTasks({ client: stage.client, root: stage.layout.root, connect: 'test' });
  atTestEnd(() => children.close());
});

afterEach(() => {
  jest.restoreAllMocks();
});

async function createWorkflow() {
  const parent = { taskId: (await reeve.submit('flow')).taskId, run: 0 };
  const { signal } = new AbortController();
  let isHalted = false;
  const isUnwanted = () => isHalted;
  return {
    halt: () => {
      isHalted = true;
    },
    submit: (key: string, options: object = {}, mode: object = { attached: true, isUnwanted }) =>
      children.answer(
        parent,
        { do: 'submit_step', task: { handler: 'job', ...options }, mark: { key }, ...mode },
        signal,
      ),
    exists: async (key: string) =>
      (await stage.client.exists(stage.layout.task(childId(parent, { key })))) !== undefined,
  };
}

describe.each([
  ['a plain task', () => ({})],
  ['a unique task', () => ({ unique: crypto.randomUUID() })],
])('ChildTasks.answer() for a step with %s whose workflow halts', (_, toOptions) => {
  test('writes no task when the blob store returns', async () => {
    const workflow = await createWorkflow();
    jest
      .spyOn(BlobClient.prototype, 'store')
      .mockImplementationOnce(async () => {
        workflow.halt();
        throw toUnavailableError('down');
      })
      .mockResolvedValue(BLOB);
    expect(await workflow.submit('use', { payload: LARGE, ...toOptions() })).toMatchObject(REFUSED);
    expect(await workflow.exists('use')).toBe(false);
  });

  test('writes no task when the coordinator has room again', async () => {
    const workflow = await createWorkflow();
    jest.spyOn(stage.client, 'multi').mockImplementationOnce(async () => {
      workflow.halt();
      throw THROTTLED;
    });
    expect(await workflow.submit('use', toOptions())).toMatchObject(REFUSED);
    expect(await workflow.exists('use')).toBe(false);
  });

  test('returns the task of a write whose reply was lost', async () => {
    const workflow = await createWorkflow();
    const multi = stage.client.multi.bind(stage.client);
    const spy = jest.spyOn(stage.client, 'multi').mockImplementation(async (parts, options) => {
      const results = await multi(parts, options);
      // The family's record is written first.
      if (!parts.some(({ op, path }) => op === 'create' && path.startsWith(stage.layout.tasks))) return results;
      spy.mockRestore();
      workflow.halt();
      throw new ClientError({ code: 'connection_loss', outcome: 'unknown' }, 'lost');
    });
    expect(await workflow.submit('use', toOptions())).toMatchObject({ kind: 'done', value: { link: { key: 'use' } } });
  });
});

test('ChildTasks.answer() writes only the clean-up step of a shared transaction after a halt', async () => {
  const workflow = await createWorkflow();
  workflow.halt();
  await Promise.all([workflow.submit('use'), workflow.submit('tidy', {}, { attached: false, cleanUp: true })]);
  expect([await workflow.exists('use'), await workflow.exists('tidy')]).toEqual([false, true]);
});
