import { describe, expect, test } from '@jest/globals';
import { idOf } from '../../tasks/test/fixtures.ts';
import { FakeTree } from './fake-tree.ts';

/** Due at 1,000. */
const due = { submittedAt: 1_000 };
const takeRepairs = ({ state }: FakeTree) => state.takeRepairs(10).map(({ kind, view }) => [kind, view.taskId]);

describe('a start deadline', () => {
  test('expires a waiting task exactly when it passes, also in a paused queue, and lets later tasks start', () => {
    const tree = new FakeTree();
    tree.worker('w', { slots: 2 });
    tree.state.limitQueues(new Map([['default', 0]]));
    tree.submit(idOf(1), { ...due, startWithinMs: 500, keys: ['serial:a'] });
    tree.submit(idOf(2), { keys: ['serial:a'] });
    expect([tree.plan(1_499), takeRepairs(tree), tree.state.dueAt]).toEqual([{}, [], 1_500]);
    tree.state.limitQueues(new Map());
    expect(tree.plan(1_500)).toEqual({ w: [idOf(2)] });
    expect(takeRepairs(tree)).toEqual([['expire', idOf(1)]]);
  });

  test('counts from the end of the delay', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1), { ...due, notBefore: 9_000, startWithinMs: 500 });
    expect([tree.plan(8_000), tree.plan(9_400)]).toEqual([{}, { w: [idOf(1)] }]);
  });

  test('expires under a new primary although a slot is free', () => {
    const tree = new FakeTree();
    tree.submit(idOf(1), { ...due, startWithinMs: 500 });
    tree.takeOver(2_000);
    tree.worker('w');
    expect([tree.plan(2_000), takeRepairs(tree)]).toEqual([{}, [['expire', idOf(1)]]]);
  });

  test.each([
    ['is handed back', (tree: FakeTree) => tree.deleted(tree.layout.assignment('w', idOf(1))), true],
    [
      'leaves a batch unstarted',
      (tree: FakeTree) => tree.retry(idOf(1), 'w', { attempts: 0, workersLost: 0, notBefore: 0 }),
      true,
    ],
    ['is retried', (tree: FakeTree) => tree.retry(idOf(1), 'w', { attempts: 1, workersLost: 0, notBefore: 0 }), false],
  ])('does not expire a task that is being assigned, and checks again when it %s', (_, giveUp, expires) => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1), { ...due, startWithinMs: 500 });
    expect(tree.plan(1_499)).toEqual({ w: [idOf(1)] });
    expect([tree.plan(1_500), takeRepairs(tree)]).toEqual([{}, []]);
    tree.assign(idOf(1), 'w');
    expect(takeRepairs(tree)).toEqual([]);
    giveUp(tree);
    expect([tree.plan(1_600), takeRepairs(tree)]).toEqual(
      expires ? [{}, [['expire', idOf(1)]]] : [{ w: [idOf(1)] }, []],
    );
  });
});

describe('an overall deadline', () => {
  test('cancels a task that an earlier primary assigned', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1), { ...due, deadlineMs: 500 });
    tree.assign(idOf(1), 'w');
    tree.takeOver(1_200);
    tree.count();
    expect([tree.plan(1_499), takeRepairs(tree)]).toEqual([{}, []]);
    expect([tree.plan(1_500), takeRepairs(tree)]).toEqual([{}, [['cancel_overdue', idOf(1)]]]);
  });

  test('holds a task back until its cancellation is requested, and repeats a refused request after a sweep', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1), { ...due, deadlineMs: 500, startWithinMs: 600 });
    expect(tree.plan(2_000)).toEqual({});
    for (const repair of tree.state.takeRepairs(10)) tree.state.done(repair);
    expect([tree.plan(2_000), takeRepairs(tree)]).toEqual([{}, []]);
    tree.state.sweep();
    const repairs = tree.state.takeRepairs(10);
    expect(repairs).toMatchObject([{ kind: 'cancel_overdue' }]);
    tree.created(tree.layout.cancel(idOf(1)));
    for (const repair of repairs) tree.state.done(repair);
    expect([tree.plan(2_000), takeRepairs(tree)]).toEqual([{}, [['end_waiting', idOf(1)]]]);
  });

  test('needs no timer once the task has finished', () => {
    const tree = new FakeTree();
    tree.worker('w');
    tree.submit(idOf(1), { ...due, deadlineMs: 500 });
    tree.plan(1_000);
    tree.assign(idOf(1), 'w');
    tree.finish(idOf(1), 'w');
    expect(tree.state.dueAt).toBeUndefined();
  });
});
