import { describe, expect, test } from '@jest/globals';
import { ClientError, type Coordination, type ReadPart, type TransactionPart } from '@reeve/client';
import { RunGuard, TaskChangesStore, writeMulti } from '@reeve/task-store';
import { decodeSpec, encodeSpec, Layout } from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { ModelTree } from './model/model-tree.ts';

const layout = new Layout();
const taskId = idOf(1);

/** One submitted task, and a client that loses the reply to its first write. */
function setUp() {
  const tree = new ModelTree();
  let isReplyLost = true;
  const client = {
    sync: async () => {},
    exists: async () => undefined,
    multiRead: async (parts: readonly ReadPart[]) => tree.read(parts, tree.now),
    multi: async (parts: readonly TransactionPart[]) => {
      const results = tree.multi(parts);
      if (!isReplyLost) return results;
      isReplyLost = false;
      throw new ClientError({ code: 'connection_loss', outcome: 'unknown' }, 'lost');
    },
  } as unknown as Coordination;
  const create = (path: string) => tree.multi([{ op: 'create', path, data: encodeSpec(specOf({})) }]);
  const exists = (path: string) => tree.moments[tree.now]?.has(path);
  create(layout.task(taskId));
  return { tree, create, exists, store: new TaskChangesStore(client, layout), options: { guard: new RunGuard() } };
}

const LOST = { code: 'connection_loss' };

describe('a change that is repeated after a lost reply', () => {
  test('retry() does not retry the next run', async () => {
    const { create, exists, store, options } = setUp();
    create(layout.status(taskId));
    await expect(store.retry(taskId, options)).rejects.toMatchObject(LOST);
    create(layout.status(taskId));
    await store.retry(taskId, options);
    expect(exists(layout.status(taskId))).toBe(true);
  });

  test('retry() tells its own retry from that of another caller', async () => {
    const { tree, create, store, options } = setUp();
    const retry = { run: 0, retried: { at: 1 } };
    create(layout.status(taskId));
    await expect(store.retry(taskId, { ...retry, ...options })).rejects.toMatchObject(LOST);
    // The rival has read the same run, and has lost its connection before its write was refused.
    const guard = new RunGuard();
    for (const [id, run] of options.guard.inDoubt) guard.inDoubt.set(id, run);
    const moment = tree.now;
    await expect(store.retry(taskId, { ...retry, guard })).rejects.toMatchObject({ code: 'task_not_finished' });
    await store.retry(taskId, { ...retry, ...options });
    expect(tree.now).toBe(moment);
  });

  test('cancel() does not cancel the next run', async () => {
    const { create, exists, store, options } = setUp();
    await expect(store.cancel([taskId], options)).rejects.toMatchObject(LOST);
    create(layout.status(taskId));
    await store.retry(taskId);
    expect(await store.cancel([taskId], options)).toEqual([taskId]);
    expect(exists(layout.cancel(taskId))).toBe(false);
  });

  test('cancel() reports success for the task that it has finished', async () => {
    const { create, store, options } = setUp();
    await expect(store.cancel([taskId], options)).rejects.toMatchObject(LOST);
    create(layout.status(taskId));
    expect(await store.cancel([taskId], options)).toEqual([taskId]);
    expect(await store.cancel([taskId])).toEqual([]);
  });

  test('remove() does not delete a new task with the same id', async () => {
    const { create, exists, store, options } = setUp();
    create(layout.status(taskId));
    await expect(store.remove([taskId], options)).rejects.toMatchObject(LOST);
    create(layout.task(taskId));
    create(layout.status(taskId));
    expect(await store.remove([taskId], options)).toEqual([taskId]);
    expect(exists(layout.task(taskId))).toBe(true);
  });

  test('move() does not undo a later move', async () => {
    const { tree, store, options } = setUp();
    await expect(store.move([taskId], 'first', options)).rejects.toMatchObject(LOST);
    await store.move([taskId], 'second');
    await store.move([taskId], 'first', options);
    expect(decodeSpec(tree.moments[tree.now]?.get(layout.task(taskId))?.data ?? null).queue).toBe('second');
  });

  test('start() does not skip a later backoff', async () => {
    const { tree, store, options } = setUp();
    await expect(store.start([taskId], options)).rejects.toMatchObject(LOST);
    const transactions = tree.now;
    expect(await store.start([taskId], options)).toEqual([taskId]);
    expect(tree.now).toBe(transactions);
  });
});

test.each([
  [false, [238, 238, 24]],
  [true, [500]],
])(
  'writeMulti() splits by the encoded size that the client reports (guarded server: %s)',
  async (isServerGuarded, expected) => {
    const sizes: number[] = [];
    const client = {
      isServerGuarded,
      partBytes: () => 275,
      multi: async (parts: unknown[]) => sizes.push(parts.length),
    };
    const items = Array.from({ length: 500 }, (_, n) => layout.task(idOf(n)));
    await writeMulti(client as unknown as Coordination, { items, toParts: (path) => [{ op: 'create', path }] });
    expect(sizes).toEqual(expected);
  },
);

test('retry() reports task_unknown for a task that retention deletes between its reads', async () => {
  const { tree, create } = setUp();
  const paths = [layout.task(taskId), layout.status(taskId)];
  create(layout.status(taskId));
  const multiRead = async (parts: readonly ReadPart[]) => {
    const results = tree.read(parts, tree.now);
    for (const path of paths.splice(0)) tree.multi([{ op: 'delete', path }]);
    return results;
  };
  const store = new TaskChangesStore({ sync: async () => {}, multiRead } as unknown as Coordination, layout);
  await expect(store.retry(taskId)).rejects.toMatchObject({ code: 'task_unknown' });
});
