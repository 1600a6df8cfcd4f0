import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { type PendingTask, StandbyState } from '@reeve/scheduler';
import { SPEC_DEFAULTS, workflowHandler } from '@reeve/tasks';
import { FakeTree } from '../../../packages/scheduling/scheduler/test/fake-tree.ts';
import { idOf } from '../../../packages/scheduling/tasks/test/fixtures.ts';
import { RepairRunner, type RepairRunnerOptions } from '../src/scheduling/repair-runner.ts';

const taskId = idOf(1);

/** Cancels a task that has had an attempt, and whose spec is unread. `duringRead` happens once, before the spec arrives. */
function cancelUnread(handler: string, duringRead: (tree: FakeTree) => unknown) {
  const tree = new FakeTree();
  const work = { kind: 'handler', handler, payload: { workflow: { steps: {} } } } as const;
  tree.submit(taskId, { work });
  tree.created(tree.layout.retry(taskId));
  tree.created(tree.layout.cancel(taskId));
  const ended: string[] = [];
  const events = [duringRead];
  const store = {
    async readTasks(tasks: readonly PendingTask[]) {
      events.pop()?.(tree);
      return tasks.map(() => ({
        spec: { kind: 'found', czxid: 1, value: { ...SPEC_DEFAULTS, work, submittedAt: 0 } },
      }));
    },
    readCancellations: async () => [],
    readRetries: async () => [],
    async endWaiting(ends: readonly { taskId: string }[]) {
      ended.push(...ends.map((end) => end.taskId));
      return [];
    },
  } as unknown as RepairRunnerOptions['store'];
  const runner = new RepairRunner({
    state: tree.state,
    store,
    assigner: { separate: async () => {} },
    clock: { now: () => 0 },
    logger: silent,
    onCount: () => {},
  });
  const repair = async () => {
    tree.state.sweep();
    await runner.run(runner.take());
  };
  return { ended, repair };
}

test.each([
  { handler: workflowHandler('flow'), expected: [] },
  { handler: 'plain', expected: [taskId] },
])(
  'RepairRunner reads the rewritten spec of a cancelled task before it ends it: $handler',
  async ({ handler, expected }) => {
    const { ended, repair } = cancelUnread(handler, ({ cluster, layout }) =>
      cluster.apply({ type: 'data_changed', path: layout.task(taskId) }),
    );
    await repair();
    await repair();
    expect(ended).toEqual(expected);
  },
);

test('RepairRunner leaves a cancelled workflow to the next term if its own ends during the read', async () => {
  const { ended, repair } = cancelUnread(workflowHandler('flow'), ({ cluster }) => new StandbyState(cluster));
  await repair();
  expect(ended).toEqual([]);
});
