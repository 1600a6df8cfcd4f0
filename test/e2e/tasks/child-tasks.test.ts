import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { runWorker } from '@reeve/library';
import { connect, type Reeve, type TaskHandle } from '@reeve/sdk';
import { atTestEnd, eventually, startReeveCoordinator, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { Member, reeve } from '../fleet.ts';

const TEST_MS = 90_000;
const RESULT_MS = 60_000;
const handlers = fileURLToPath(new URL('../fixtures/family-handlers.mjs', import.meta.url));

let address: string;
let session: Reeve;

beforeAll(async () => {
  ({ address } = await startReeveCoordinator({ tickMs: 500 }));
  await start('master', 'master');
  session = await connect({ connect: address });
  atTestEnd(() => session.close());
}, TEST_MS);

async function start(role: 'master' | 'worker', name: string, words: readonly string[] = []): Promise<Member> {
  const member = new Member(role, name, ['--connect', address, ...words]);
  member.start();
  atTestEnd(() => member.stop());
  await member.ready();
  return member;
}

/** Starts a worker for one queue. */
function work(queue: string, ...places: readonly string[]): Promise<Member> {
  return start('worker', queue, ['--handlers', handlers, '--queues', queue, ...places]);
}

/** Sums a tree with one task per node. */
async function sumIn(queue: string): Promise<unknown> {
  const task = await session.submit('sum', { depth: 2 }, { queue });
  return await task.result({ timeoutMs: RESULT_MS });
}

describe('a handler that waits for its children holds no slot', () => {
  test.each([
    ['own', '--slots'],
    ['shared', '--concurrency'],
  ])(
    'in processes of kind "%s"',
    async (kind, places) => {
      await work(kind, places, '1');
      expect(await sumIn(kind)).toBe(4);
    },
    TEST_MS,
  );

  test(
    'in an in-process worker',
    async () => {
      const { sum } = (await import(handlers)) as { sum: () => unknown };
      const options = { connect: address, queues: ['program'], signals: [], concurrency: 1 };
      const worker = await runWorker({ ...options, handlers: { sum } });
      atTestEnd(() => worker.stop());
      expect(await sumIn('program')).toBe(4);
    },
    TEST_MS,
  );
});

describe('child tasks', () => {
  const directory = temporaryDirectory();
  const log = join(directory, 'log');
  const until = join(directory, 'until');
  let parent: TaskHandle;

  const notes = () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : []);

  test(
    "are found by the parent's next attempt and not submitted twice",
    async () => {
      const worker = await work('steps');
      parent = await session.submit('steps', { log, until }, { queue: 'steps' });
      await eventually(() => notes().includes('attempt 1'), { what: 'the children finish', deadlineMs: RESULT_MS });
      await worker.kill();
      await work('steps');
      writeFileSync(until, '');
      const results = await parent.result({ timeoutMs: RESULT_MS });
      expect(results).toEqual(['first', 'second', expect.stringMatching(/^third of \d+$/)]);
      expect(notes().toSorted()).toEqual(['attempt 1', 'attempt 2', ...(results as string[])].toSorted());
    },
    TEST_MS,
  );

  test(
    'record their parent and can be listed by it',
    async () => {
      const { tasks } = await session.list({ parent: parent.taskId });
      expect(tasks.map(({ spec }) => spec?.parent)).toEqual(Array.from({ length: 3 }, () => parent.taskId));
      const words = ['tasks', 'list', '--parent', parent.taskId, '--json', '--connect', address];
      const list = new TestProcess(reeve(...words), {});
      expect(await list.exited).toMatchObject({ code: 0 });
      const listed = list.stdout.trim().split('\n');
      expect(listed.map((line) => JSON.parse(line) as unknown)).toMatchObject(tasks.map(({ taskId }) => ({ taskId })));
    },
    TEST_MS,
  );

  test(
    'are submitted again only when a finished parent is retried from the start',
    async () => {
      const before = notes().length;
      await parent.retry();
      await parent.result({ timeoutMs: RESULT_MS });
      expect(notes()).toHaveLength(before + 1);
      await parent.retry({ fresh: true });
      await parent.result({ timeoutMs: RESULT_MS });
      expect(notes()).toHaveLength(before + 5);
    },
    TEST_MS,
  );

  test(
    'report failure to the parent as they do to other clients',
    async () => {
      await work('failing');
      const task = await session.submit('learn', null, { queue: 'failing' });
      expect(await task.result({ timeoutMs: RESULT_MS })).toEqual({
        code: 'task_failed',
        message: expect.stringMatching(/no paper$/),
        error: 'handler_failed',
      });
    },
    TEST_MS,
  );

  test(
    'are not confused with different children of an earlier attempt',
    async () => {
      const task = await session.submit('fickle', null, { queue: 'failing', retries: 1, backoffMs: 1 });
      const { outcome, error } = await task.finished({ timeoutMs: RESULT_MS });
      expect({ outcome, error }).toMatchObject({
        outcome: 'failed',
        error: { message: expect.stringMatching(/\bchild\b.*[0-9a-f-]{36}/) },
      });
    },
    TEST_MS,
  );
});
