import { expect, test } from '@jest/globals';
import type { WatchedEvent } from '@reeve/client';
import { ChangeReader } from '@reeve/sdk-core/watch/task-changes';
import { Layout } from '@reeve/tasks';
import { newTaskId } from '../src/index.ts';

const layout = new Layout();
const taskId = newTaskId();
const PATHS = {
  assignment: layout.assignment('w', taskId),
  status: layout.status(taskId),
  retry: layout.retry(taskId),
};
type Event = readonly [keyof typeof PATHS, 'created' | 'deleted'];

function toldOf(events: readonly Event[]): readonly string[] {
  const reader = new ChangeReader(layout);
  return events.flatMap(([what, type]) => {
    const change = reader.read({ type, path: PATHS[what] } as WatchedEvent, 0);
    if (change === undefined) return [];
    return ['reason' in change ? `${change.kind}: ${change.reason}` : change.kind];
  });
}

test.each<[string, readonly Event[], readonly string[]]>([
  [
    'ends while assignments are made of its batch',
    [
      ['status', 'created'],
      ['assignment', 'created'],
      ['assignment', 'deleted'],
    ],
    ['finished'],
  ],
  ['is to be tried again, and was in a batch', [['retry', 'created']], ['waiting: released']],
  [
    'is to be tried again, and had an assignment of its own',
    [
      ['retry', 'created'],
      ['assignment', 'deleted'],
    ],
    ['waiting: released'],
  ],
  [
    'ended in a batch, is run again and taken back',
    [
      ['status', 'created'],
      ['status', 'deleted'],
      ['assignment', 'created'],
      ['assignment', 'deleted'],
    ],
    ['finished', 'waiting: redriven', 'assigned', 'waiting: released'],
  ],
])('ChangeReader reports a task that %s once', (_what, events, told) => {
  expect(toldOf(events)).toEqual(told);
});
