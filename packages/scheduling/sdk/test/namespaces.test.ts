import { beforeAll, describe, expect, test } from '@jest/globals';
import { encodeRecord, encodeStatus, Layout, type TaskId } from '@reeve/tasks';
import { Stage } from './stage.ts';

let stage: Stage;

beforeAll(async () => {
  stage = await Stage.open();
});

const imagesAt = new Layout('/reeve/namespaces/images');

async function finish(layout: Layout, taskId: string): Promise<void> {
  const data = encodeStatus({ outcome: 'succeeded', attempts: 1, finishedAt: 2_000 });
  await stage.client.create(layout.status(taskId as TaskId), data);
}

describe('namespaces', () => {
  test('create() is idempotent, and the namespace accepts tasks immediately', async () => {
    const reeve = await stage.reeve();
    const created = await reeve.namespaces.create('images');
    expect(created).toEqual({
      name: 'images',
      root: '/reeve/namespaces/images',
      phase: 'in_use',
      createdAt: expect.any(Number),
      backups: [],
      workers: 0,
      unfinished: 0,
      result: 'created',
    });
    const images = await stage.reeve({ namespace: 'images' });
    const task = await images.submit('resize');
    await images.schedules.put('nightly', { cron: '0 3 * * *', task: { handler: 'resize' } });
    expect(await stage.client.exists(imagesAt.task(task.taskId))).toBeDefined();
    expect((await reeve.list()).tasks).toEqual([]);
    expect(await reeve.schedules.names()).toEqual([]);
    expect(await reeve.namespaces.create('images')).toMatchObject({ result: 'unchanged', unfinished: 1 });
    expect((await images.namespaces.list()).map(({ name }) => name)).toEqual(['default', 'images']);
  });

  test('connect() rejects an unknown namespace, listing the existing ones', async () => {
    const reeve = await stage.reeve();
    await reeve.namespaces.create('audio');
    const refusal = {
      code: 'namespace_unknown',
      message: expect.stringMatching(/available: default, audio.*create adio/s),
    };
    await expect(stage.reeve({ namespace: 'adio' })).rejects.toMatchObject(refusal);
    await expect(reeve.namespaces.get('adio')).rejects.toMatchObject(refusal);
    await expect(reeve.namespaces.delete('adio', { confirm: 'adio' })).rejects.toMatchObject(refusal);
    await expect(reeve.namespaces.create('a/b')).rejects.toMatchObject({ code: 'invalid_argument' });
    await expect(stage.reeve({ namespace: '..' })).rejects.toMatchObject({ code: 'invalid_argument' });
  });

  test('connect() defaults to REEVE_NAMESPACE', async () => {
    const reeve = await stage.reeve();
    await reeve.namespaces.create('of-the-shell');
    process.env.REEVE_NAMESPACE = 'of-the-shell';
    try {
      const task = await (await stage.reeve()).submit('resize');
      const elsewhere = (await stage.reeve({ namespace: 'default' })).task(task.taskId);
      await expect(elsewhere.describe()).rejects.toMatchObject({ code: 'task_unknown' });
      expect(await reeve.namespaces.get('of-the-shell')).toMatchObject({ unfinished: 1 });
    } finally {
      delete process.env.REEVE_NAMESPACE;
    }
  });
});

describe('quotas', () => {
  test('are set individually, and reject tasks while the namespace is full', async () => {
    const reeve = await stage.reeve();
    await reeve.namespaces.create('small');
    await reeve.namespaces.limit('small', { tasks: 2, bytes: 10_000_000, workers: 5 });
    expect(await reeve.namespaces.limit('small', { workers: null })).toMatchObject({
      bounds: { tasks: 2, bytes: 10_000_000 },
    });
    await expect(reeve.namespaces.limit('small', { tasks: 0 })).rejects.toMatchObject({ code: 'invalid_argument' });
    const small = await stage.reeve({ namespace: 'small' });
    const { full } = new Layout('/reeve/namespaces/small');
    await stage.client.create(full, encodeRecord('fullness', { bound: 'tasks', max: 2 }));
    await expect(small.submit('resize')).rejects.toMatchObject({
      code: 'namespace_full',
      message: expect.stringMatching(/limit of 2 unfinished tasks\. An operator .*limit small --tasks/),
    });
    const burst = await Promise.allSettled([small.submit('resize'), small.submit('resize')]);
    expect(burst).toMatchObject(burst.map(() => ({ reason: { code: 'namespace_full' } })));
    await stage.client.delete(full);
    await small.submit('resize');
  });
});

describe('namespaces.delete()', () => {
  test('requires confirmation and finished tasks, and removes everything', async () => {
    const reeve = await stage.reeve();
    await reeve.namespaces.create('old');
    const old = await stage.reeve({ namespace: 'old' });
    const handles = await old.submitAll(Array.from({ length: 40 }, () => ({ handler: 'resize' })));
    await expect(reeve.namespaces.delete('old', { confirm: 'odl' })).rejects.toMatchObject({
      code: 'invalid_argument',
    });
    await expect(reeve.namespaces.delete('old', { confirm: 'old' })).rejects.toMatchObject({
      code: 'namespace_busy',
      message: expect.stringContaining('40 unfinished tasks'),
    });
    const layout = new Layout('/reeve/namespaces/old');
    for (const { taskId } of handles) await finish(layout, taskId);
    await stage.client.create(`${layout.root}/locks`, null);
    await stage.client.create(`${layout.root}/locks/nightly`, null);
    await reeve.namespaces.delete('old', { confirm: 'old' });
    expect(await stage.client.exists(layout.root)).toBeUndefined();
    await expect(old.submit('resize')).rejects.toMatchObject({ code: 'not_initialised' });
    await expect(reeve.namespaces.delete('default', { confirm: 'default' })).rejects.toMatchObject({
      code: 'invalid_argument',
    });
  });

  test('requires stopped workers, and znodes created afterwards do not revive the namespace', async () => {
    const reeve = await stage.reeve();
    await reeve.namespaces.create('served');
    const layout = new Layout('/reeve/namespaces/served');
    await stage.client.create(layout.worker('w'), null, { mode: 'ephemeral' });
    await expect(reeve.namespaces.delete('served', { confirm: 'served' })).rejects.toMatchObject({
      code: 'namespace_busy',
      message: expect.stringContaining('a worker'),
    });
    await stage.client.delete(layout.worker('w'));
    await reeve.namespaces.delete('served', { confirm: 'served' });
    for (const path of [layout.root, `${layout.root}/locks`, layout.masters]) await stage.client.create(path, null);
    expect((await reeve.namespaces.list()).map(({ name }) => name)).not.toContain('served');
    await expect(stage.reeve({ namespace: 'served' })).rejects.toMatchObject({ code: 'namespace_unknown' });
    expect(await reeve.namespaces.create('served')).toMatchObject({ result: 'created', phase: 'in_use' });
    await (await stage.reeve({ namespace: 'served' })).submit('resize');
  });

  test('resumes after an interruption, and rejects connections in between', async () => {
    const reeve = await stage.reeve();
    await reeve.namespaces.create('half');
    const layout = new Layout('/reeve/namespaces/half');
    await stage.client.setData(layout.root, Buffer.from('{"v":1,"phase":"deleting"}'));
    await stage.client.delete(`${layout.tasks}/00`);
    await expect(stage.reeve({ namespace: 'half' })).rejects.toMatchObject({ code: 'namespace_deleting' });
    expect(await reeve.namespaces.get('half')).toMatchObject({ phase: 'deleting' });
    await reeve.namespaces.delete('half', { confirm: 'half' });
    expect(await stage.client.exists(layout.root)).toBeUndefined();
  });

  test('keeps a concurrently submitted task and restores the namespace', async () => {
    const reeve = await stage.reeve();
    await reeve.namespaces.create('late');
    const late = await stage.reeve({ namespace: 'late' });
    const task = await late.submit('resize');
    const layout = new Layout('/reeve/namespaces/late');
    await stage.client.setData(layout.root, Buffer.from('{"v":1,"phase":"deleting"}'));
    await expect(reeve.namespaces.delete('late', { confirm: 'late' })).rejects.toMatchObject({
      code: 'namespace_busy',
    });
    expect(await task.describe()).toMatchObject({ state: 'waiting' });
    expect(await reeve.namespaces.get('late')).toMatchObject({ phase: 'in_use' });
    expect(await late.submitAll(Array.from({ length: 300 }, () => ({ handler: 'resize' })))).toHaveLength(300);
  });
});
