import { expect, test } from '@jest/globals';
import type { Coordination, ReadPart } from '@reeve/client';
import { BatchStore, PrimaryStore, sortDecisions, TaskStore } from '@reeve/task-store';
import { encodeAssignment, encodeRecord, encodeSpec, FIRST_ATTEMPT, Layout } from '@reeve/tasks';
import { idOf, specOf } from '../../tasks/test/fixtures.ts';
import { ModelTree } from './model/model-tree.ts';

test('describe() shows a task as running while its batch is dissolved', async () => {
  const layout = new Layout();
  const taskId = idOf(1);
  const batch = layout.batch('w', '1-1');
  const tree = new ModelTree();
  tree.multi([
    { op: 'create', path: layout.worker('w'), data: null },
    { op: 'create', path: layout.task(taskId), data: encodeSpec(specOf({})) },
    { op: 'create', path: layout.batchesOf('w'), data: null },
    { op: 'create', path: batch, data: encodeRecord('batch', { taskIds: [taskId] }) },
  ]);
  const own = encodeAssignment({ attempt: 1, workersLost: 0, repeat: 'repeatable', batch: '1-1' });
  const leaves = [
    { op: 'delete' as const, path: batch },
    { op: 'create' as const, path: layout.assignment('w', taskId), data: own },
  ];
  const client = {
    getChildren: async () => ['w'],
    multiRead: async (parts: readonly ReadPart[]) => {
      if (parts.some(({ path }) => path === layout.batches)) tree.multi(leaves.splice(0));
      return tree.read(parts, tree.now);
    },
  } as unknown as Coordination;
  expect(await new TaskStore(client, layout).describe(taskId)).toMatchObject({
    state: 'running',
    assignment: { workerId: 'w' },
  });
});

test.each([
  [4, 15, 0],
  [2, 16, 2],
  [21, 3, 0],
  [22, 3, 22],
  [40, 2, 0],
])('sortDecisions() gives %i workers with %i tasks each %i batches', (workers, each, batches) => {
  const decisions = Array.from({ length: workers * each }, (_, at) => {
    return { taskId: idOf(at), workerId: `w${at % workers}`, assignment: FIRST_ATTEMPT, batch: 'possible' } as const;
  });
  const { single, together } = sortDecisions(decisions);
  expect([together.length, single.length]).toEqual([batches, (workers - batches) * each]);
});

test('a task that finishes while another batch is rejected gets no assignment', async () => {
  const layout = new Layout();
  const tree = new ModelTree();
  const candidatePath = `${layout.masters}/m`;
  const paths = [layout.primary, candidatePath, layout.batch('w', '1-2')];
  tree.multi(paths.map((path) => ({ op: 'create', path, data: null })));
  const left = [idOf(1)];
  const client = {
    multi: async (parts: Parameters<ModelTree['multi']>[0]) => {
      try {
        return tree.multi(parts);
      } catch (error) {
        left.splice(0);
        throw error;
      }
    },
  } as unknown as Coordination;
  const record = { masterId: 'm', host: 'h', pid: 1, since: 0 };
  const store = await PrimaryStore.takeOver(client, { layout, record, candidatePath });
  const [gone, there] = ['1-1', '1-2'].map((name) => ({ workerId: 'w', name, taskIds: [idOf(1)], since: 0 }));
  const both = [gone, there].filter((batch) => batch !== undefined);
  const leftOf = (batch: object) => (batch === there ? [...left] : [idOf(2)]);
  const results = await new BatchStore({ client, layout, store }).dissolve(both, leftOf);
  expect(both.map((batch) => results.get(batch))).toEqual(['refused', 'dissolved']);
  const folder = { op: 'getChildren', path: layout.assignmentsOf('w') } as const;
  expect(tree.read([folder], tree.now)).toEqual([{ ok: true, children: [] }]);
});
