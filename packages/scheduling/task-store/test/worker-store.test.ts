import { describe, expect, test } from '@jest/globals';
import { ClientError, type ClientErrorCode, type Coordination, type TransactionPart } from '@reeve/client';
import { WorkerStore } from '@reeve/task-store';
import { type Completion, decodeWorker, Layout, type TaskId } from '@reeve/tasks';
import { idOf, workerOf } from '../../tasks/test/fixtures.ts';

const layout = new Layout();

/** A set of paths that supports multi, the only request that `finish` makes. */
class Names {
  readonly all = new Set<string>();
  /** Paths that may not be written. */
  readonly forbidden = new Set<string>();
  readonly written: string[] = [];
  readonly client = {
    multi: (parts: readonly TransactionPart[]) => this.#multi(parts),
  } as unknown as Coordination;

  async #multi(parts: readonly TransactionPart[]): Promise<[]> {
    const after = new Set(this.all);
    for (const [failedPart, part] of parts.entries()) {
      const code = this.#refusal(part, after);
      if (code !== undefined) throw new ClientError({ code, failedPart, outcome: 'failed' }, code);
      if (part.op === 'create') after.add(part.path);
      if (part.op === 'delete') after.delete(part.path);
    }
    this.written.push(...parts.map(({ path }) => path));
    this.all.clear();
    for (const path of after) this.all.add(path);
    return [];
  }

  #refusal({ op, path }: TransactionPart, names: ReadonlySet<string>): ClientErrorCode | undefined {
    if (this.forbidden.has(path)) return 'no_auth';
    if (op !== 'create') return names.has(path) ? undefined : 'no_node';
    if (!names.has(path.slice(0, path.lastIndexOf('/')))) return 'no_node';
    return names.has(path) ? 'node_exists' : undefined;
  }
}

const [a, b] = [idOf(1), idOf(2)];
const folderOf = (path: string) => path.slice(0, path.lastIndexOf('/'));
const final = (taskId: TaskId): Completion => ({
  kind: 'final',
  taskId,
  status: { outcome: 'succeeded', result: 7, attempts: 1, finishedAt: 5 },
});
const retry = (taskId: TaskId, attempts: number): Completion => ({
  kind: 'retry',
  taskId,
  record: { attempts, workersLost: 0, notBefore: 0 },
});

/** Creates a worker that is running these tasks. */
function busyWorker(taskIds = [a, b]) {
  const names = new Names();
  names.all.add(layout.assignmentsOf('w'));
  for (const taskId of taskIds) {
    for (const path of [layout.status(taskId), layout.retry(taskId)]) names.all.add(folderOf(path));
    names.all.add(layout.assignment('w', taskId));
  }
  return { names, worker: new WorkerStore(names.client, 'w') };
}

describe('WorkerStore.finish()', () => {
  test.each([
    ['a result', final(a)],
    ['a first failure', retry(a, 1)],
    ['a second failure', retry(a, 2)],
  ])('reports %s as taken when the assignment is gone', async (_what, completion) => {
    const { names, worker } = busyWorker();
    names.all.delete(layout.assignment('w', a));
    expect(await worker.finish([completion, final(b)])).toEqual(['taken', 'written']);
  });

  test('reports a second result as taken, and deletes the assignment', async () => {
    const { names, worker } = busyWorker();
    names.all.add(layout.status(a));
    expect(await worker.finish([final(a)])).toEqual(['taken']);
    expect(names.all).not.toContain(layout.assignment('w', a));
  });

  test.each([
    ['the retry record is unexpectedly missing', 2, []],
    ['a retry record unexpectedly exists', 1, [layout.retry(a)]],
  ])('writes a failure when %s', async (_what, attempts, there) => {
    const { names, worker } = busyWorker();
    for (const path of there) names.all.add(path);
    expect(await worker.finish([retry(a, attempts)])).toEqual(['written']);
    expect(names.all).toContain(layout.retry(a));
  });

  test.each([
    ['a result', final(a)],
    ['a failure', retry(a, 1)],
  ])('writes %s in a batch once, however often it is tried', async (_what, completion) => {
    const { names, worker } = busyWorker();
    names.all.delete(layout.assignment('w', a));
    names.all.add(layout.batch('w', '1-1'));
    const given = { ...completion, batch: '1-1' };
    expect(await worker.finish([given])).toEqual(['written']);
    expect(await worker.finish([given])).toEqual(['taken']);
  });

  test.each([
    ['a result', final(a), layout.status(a)],
    ['a first failure', retry(a, 1), layout.retry(a)],
    ['a second failure', retry(a, 2), layout.retry(a)],
  ])('rejects %s whose bucket is missing, and writes it later', async (_what, completion, path) => {
    const { names, worker } = busyWorker();
    names.all.delete(folderOf(path));
    await expect(worker.finish([completion])).rejects.toMatchObject({
      code: 'ending_refused',
      facts: { taskId: a, reason: 'no_node' },
      message: expect.stringContaining(folderOf(path)),
    });
    expect(names.all).toContain(layout.assignment('w', a));
    names.all.add(folderOf(path));
    expect(await worker.finish([completion])).toEqual(['written']);
  });

  test.each([
    ['status', layout.status(a)],
    ['assignment', layout.assignment('w', a)],
  ])('rejects a completion whose %s is not writable, and keeps the assignment', async (_what, path) => {
    const { names, worker } = busyWorker();
    names.forbidden.add(path);
    await expect(worker.finish([final(a)])).rejects.toMatchObject({ facts: { code: 'no_auth' } });
    expect(names.all).toContain(layout.assignment('w', a));
  });
});

test('update() skips a repeated record, unless its write failed', async () => {
  const written: number[] = [];
  let isConnected = true;
  const setData = async (_path: string, data: Buffer) => {
    if (!isConnected) throw new ClientError({ code: 'connection_loss', outcome: 'unknown' }, 'lost');
    written.push(decodeWorker(data).slots);
  };
  const store = new WorkerStore({ setData } as unknown as Coordination, 'w');
  for (const slots of [1, 1, 2, 1]) await store.update(workerOf({ slots }));
  isConnected = false;
  const failed = await Promise.allSettled([3, 3].map((slots) => store.update(workerOf({ slots }))));
  expect(failed.map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  isConnected = true;
  await store.update(workerOf({ slots: 3 }));
  expect(written).toEqual([1, 2, 1, 3]);
});

describe('the success mark', () => {
  const others = [2, 3, 4, 5].map((n) => idOf(n));
  const mark = layout.assignmentsOf('w');
  const withStatus = (different: object): Completion => ({
    kind: 'final',
    taskId: a,
    status: { outcome: 'succeeded', attempts: 1, finishedAt: 5, ...different },
  });

  test.each([
    ['a success', true, final(a)],
    ['a retry', true, retry(a, 1)],
    ['a failure', false, withStatus({ outcome: 'failed' })],
    ['a retention time', false, withStatus({ retainMs: 0 })],
    ['an oversized result', false, withStatus({ result: 'x'.repeat(1_000_000) })],
  ])('with %s among the successes is written: %s', async (_, isMarked, completion) => {
    const { names, worker } = busyWorker([a, ...others]);
    await worker.finish([completion, ...others.map(final)]);
    expect([names.written[0], names.written.at(-1)].filter((path) => path === mark)).toHaveLength(isMarked ? 2 : 0);
  });
});
