import { describe, expect, test } from '@jest/globals';
import { ClusterState, type Folder, type Phase } from '@reeve/scheduler';
import { Layout, type TaskId } from '@reeve/tasks';
import * as fc from 'fast-check';
import { idOf } from '../../tasks/test/fixtures.ts';

const layout = new Layout('/reeve');
const id = idOf(1);
const bucket = Number.parseInt(id.slice(-2), 16);

function clusterOf(...paths: readonly string[]): ClusterState {
  const cluster = new ClusterState(layout);
  for (const path of paths) cluster.apply({ type: 'created', path });
  return cluster;
}

describe('task phase', () => {
  test.each<[Phase, readonly string[]]>([
    ['waiting', [layout.task(id)]],
    ['assigned', [layout.task(id), layout.assignment('w', id)]],
    ['finished', [layout.task(id), layout.status(id)]],
    ['finished', [layout.task(id), layout.status(id), layout.assignment('w', id)]],
    ['waiting', [layout.task(id), layout.retry(id), layout.cancel(id)]],
    ['absent', [layout.cancel(id)]],
  ])('is %s with the znodes %j', (phase, paths) => {
    expect(clusterOf(...paths).task(id)?.phase).toBe(phase);
  });

  test('is reported on each change, with the previous phase', () => {
    const cluster = clusterOf();
    const told: string[] = [];
    cluster.listener = { ...cluster.listener, taskChanged: (view, before) => told.push(`${before} ${view.phase}`) };
    cluster.apply({ type: 'created', path: layout.task(id) });
    cluster.apply({ type: 'created', path: layout.assignment('w', id) });
    cluster.apply({ type: 'created', path: layout.status(id) });
    cluster.apply({ type: 'deleted', path: layout.assignment('w', id) });
    expect(told).toEqual(['absent waiting', 'waiting assigned', 'assigned finished', 'finished finished']);
  });
});

describe('ClusterState', () => {
  test('drops a task and a worker once none of their znodes remain', () => {
    const paths = [layout.task(id), layout.worker('w'), layout.assignmentsOf('w'), layout.assignment('w', id)];
    const cluster = clusterOf(...paths);
    for (const path of paths.toReversed()) cluster.apply({ type: 'deleted', path });
    expect([...cluster.tasks()]).toEqual([]);
    expect(cluster.workers.size).toBe(0);
  });

  test('ignores unrelated paths', () => {
    const foreign = [
      '/reeve',
      '/reeve/tasks',
      '/reeve/tasks/ab',
      '/reeve/locks/a/b',
      '/other/tasks/ab/x',
      '/reevetasks/a/b',
    ];
    const elsewhere = `/reeve/tasks/${id.endsWith('00') ? '01' : '00'}/${id}`;
    const cluster = clusterOf(...foreign, elsewhere, '/reeve/tasks/ab/not-an-id');
    cluster.list({ kind: 'task', bucket: bucket === 0 ? 1 : 0 }, [id]);
    expect([...cluster.tasks()]).toEqual([]);
  });

  test('reports a second assignment, and keeps the first until it is deleted', () => {
    const cluster = clusterOf(layout.task(id), layout.assignment('a', id));
    const twice: string[] = [];
    cluster.listener = { ...cluster.listener, assignedTwice: (_, workerId) => twice.push(workerId) };
    cluster.apply({ type: 'created', path: layout.assignment('b', id) });
    expect(twice).toEqual(['b']);
    expect(cluster.task(id)?.workerId).toBe('a');
    cluster.apply({ type: 'deleted', path: layout.assignment('a', id) });
    expect(cluster.task(id)?.workerId).toBe('b');
  });

  test('tracks live workers, and dead ones with leftovers', () => {
    const cluster = clusterOf(layout.worker('lives'), layout.assignmentsOf('gone'), layout.assignment('gone', id));
    expect([...cluster.workers.values()].map(({ workerId, alive }) => [workerId, alive])).toEqual([
      ['lives', true],
      ['gone', false],
    ]);
  });

  test('reports a listed worker as written, and only those tasks that are named as changed', () => {
    const cluster = clusterOf(layout.worker('w'), layout.task(id), layout.retry(id));
    const told: string[] = [];
    cluster.listener = {
      ...cluster.listener,
      workerChanged: (worker, what) => told.push(`${worker.workerId} ${what}`),
      retryWritten: () => told.push('retry written'),
      writesMissed: (view) => told.push(view.taskId),
    };
    cluster.list({ kind: 'worker' }, ['w']);
    cluster.list({ kind: 'retry', bucket }, [id]);
    cluster.missedWrites([id, 'unknown']);
    expect(told).toEqual(['w written', id]);
  });
});

const ids = [1, 2, 3, 4, 5, 6].map(idOf);
const workers = ['a', 'b'];
const places = [
  ...ids.flatMap((taskId) => [layout.task(taskId), layout.status(taskId), layout.retry(taskId), layout.cancel(taskId)]),
  ...workers.flatMap((workerId) => [layout.worker(workerId), layout.assignmentsOf(workerId)]),
  ...workers.flatMap((workerId) => ids.map((taskId) => layout.assignment(workerId, taskId))),
];

/** Returns every folder with its children among `paths`. */
function listings(paths: ReadonlySet<string>): readonly { folder: Folder; names: string[] }[] {
  const children = (folder: string) =>
    [...paths].filter((path) => path.startsWith(`${folder}/`)).map((path) => path.slice(folder.length + 1));
  const direct = (folder: string) => children(folder).filter((name) => !name.includes('/'));
  const ofBucket = (['task', 'status', 'retry', 'cancel'] as const).flatMap((kind) =>
    ids.map((taskId) => {
      const path = layout[kind](taskId).slice(0, -taskId.length - 1);
      return { folder: { kind, bucket: Number.parseInt(taskId.slice(-2), 16) }, names: direct(path) };
    }),
  );
  const ofWorkers = workers.map((workerId) => ({
    folder: { kind: 'assignment' as const, workerId },
    names: direct(layout.assignmentsOf(workerId)),
  }));
  return [
    { folder: { kind: 'assignments' }, names: direct(layout.assignments) },
    { folder: { kind: 'worker' }, names: direct(layout.workers) },
    ...ofWorkers,
    ...ofBucket,
  ];
}

function shown(cluster: ClusterState): unknown {
  const tasks = [...cluster.tasks()].map((view) => {
    const { taskId, hasSpec, finished, retried, cancelRequested, workerId } = view;
    return { taskId, hasSpec, finished, retried, cancelRequested, isAssigned: workerId !== undefined };
  });
  const seen = [...cluster.workers.values()].map(({ workerId, alive, hasFolder, tasks: owned }) => {
    return { workerId, alive, hasFolder, owned: [...owned].toSorted() };
  });
  return {
    tasks: tasks.toSorted((a, b) => (a.taskId < b.taskId ? -1 : 1)),
    workers: seen.toSorted((a, b) => (a.workerId < b.workerId ? -1 : 1)),
  };
}

describe('from any previous state', () => {
  const sets = fc.subarray(places).map((paths) => new Set(paths));

  test('listing all folders makes the state match their contents', async () => {
    await fc.assert(
      fc.property(sets, sets, (before, after) => {
        const cluster = clusterOf(...before);
        for (const { folder, names } of listings(after)) cluster.list(folder, names as TaskId[]);
        expect(shown(cluster)).toEqual(shown(clusterOf(...after)));
      }),
    );
  });
});

test('a retry record ends the attempt of a batched task, and the end of a term drops the other tasks of the batch', () => {
  const taskIds = [idOf(1), idOf(2)];
  const cluster = clusterOf(layout.worker('w'), ...taskIds.map((taskId) => layout.task(taskId)));
  const listPhases = () => taskIds.map((taskId) => cluster.task(taskId)?.phase);
  cluster.give({ taskIds, workerId: 'w', name: 'batch', since: 0 });
  cluster.apply({ type: 'created', path: layout.retry(idOf(1)) });
  expect(listPhases()).toEqual(['waiting', 'assigned']);
  cluster.ignore();
  expect(listPhases()).toEqual(['waiting', 'waiting']);
});
