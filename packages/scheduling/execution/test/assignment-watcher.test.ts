import { setImmediate } from 'node:timers/promises';
import { expect, jest, test } from '@jest/globals';
import type { WatchListener } from '@reeve/client';
import { newTaskId } from '@reeve/tasks';
import { AssignmentWatcher, type AssignmentWatcherOptions } from '../src/session/assignment-watcher.ts';

test('AssignmentWatcher settles when the only listed assignment is deleted before its read', async () => {
  const taskId = newTaskId(0, new Uint8Array(10));
  const listeners = new Map<string, WatchListener>();
  const watcher = new AssignmentWatcher({
    client: { watch: async (path: string, _: string, listener: WatchListener) => listeners.set(path, listener) },
    store: {
      assignmentsPath: '/assignments/w',
      batchesPath: '/batches/w',
      assignedNames: async () => ({ taskIds: [taskId], batches: [] }),
    },
    events: { gone() {} },
  } as unknown as AssignmentWatcherOptions);
  await watcher.open();
  await watcher.reconcile(() => []);
  const onSettled = jest.fn();
  void watcher.settled().then(onSettled);

  listeners.get('/assignments/w')?.({ type: 'deleted', path: `/assignments/w/${taskId}`, zxid: 1 });
  await setImmediate();
  await setImmediate();

  expect(onSettled).toHaveBeenCalled();
});
