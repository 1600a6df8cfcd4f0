import { expect, test } from '@jest/globals';
import type { GrowingWrite } from '@reeve/server';
import { classifyWrite } from '../src/classify-write.ts';

const IMAGES = '/app/reeve/namespaces/images';
const FOOTPRINTS: Readonly<Record<string, number>> = {
  '/app': 1100,
  '/app/reeve': 1000,
  '/app/reeve/namespaces': 700,
  [IMAGES]: 600,
  '/kafka': 50,
  ...Object.fromEntries(
    ['/app/reeve', IMAGES].flatMap((root) => [
      [`${root}/primary`, 1],
      [`${root}/assignments`, 1],
    ]),
  ),
};
const large = 'x'.repeat(5000);
const medium = 'x'.repeat(1000);

function classify(path: string, record: unknown, kind: GrowingWrite['kind'] = 'create') {
  const data = record === null ? null : Buffer.from(JSON.stringify(record));
  return classifyWrite({ kind, path, data }, (at) => FOOTPRINTS[at]);
}

test.each<[string, unknown, string | undefined, GrowingWrite['kind']?]>([
  ['tasks/00/id', { work: { handler: 'a', payload: { parent: 'p' } } }, 'new'],
  ['tasks/00/id', { work: { handler: 'a' }, parent: 'p' }, 'follow_up'],
  ['tasks/00/id', { work: { handler: 'reeve.notify' } }, undefined],
  ['tasks/00/id', { moved: large }, undefined, 'set_data'],
  ['statuses/00/id', { outcome: 'succeeded' }, undefined],
  ['statuses/00/id', { outcome: 'succeeded', result: large }, 'result'],
  ['statuses/00/id', { outcome: 'cancelled', log: large }, undefined],
  ['statuses/00/id', { outcome: 'failed', log: large }, 'result'],
  ['statuses/00/id', { outcome: 'succeeded', result: medium }, undefined],
  ['statuses/00/id', { outcome: 'succeeded', result: medium, parent: 'p' }, 'progress'],
  ['retries/00/id', { lastError: { message: 'no' }, suspended: { allOf: [large] } }, undefined],
  ['retries/00/id', { log: medium }, 'detail'],
  ['retries/00/id', { lastError: { stack: medium } }, 'detail', 'set_data'],
  ['checkpoints/00', null, undefined],
  ['checkpoints/00/id', { state: large }, 'follow_up'],
  ['checkpoints/00/id', { state: large }, 'result', 'set_data'],
  ['checkpoints/00/id', { state: 1 }, 'progress'],
  ['schedules/00/user-1', {}, 'progress'],
  ['schedules/00/user-1', { paused: true }, undefined, 'set_data'],
  ['steps/00/id/hash', { value: 1 }, 'progress'],
  ['steps/00/id/hash', { value: large }, 'result'],
  ['streams/00/id/3', {}, 'result'],
  ['signals/00/id/approve~1', {}, 'preferred'],
  ['signals/00/id/~once', null, undefined],
  ['signals/00/id/~joined-by-parent', null, undefined],
  ['uniques/00/hash', {}, undefined],
  ['uniques/00/id-hash-id', {}, 'follow_up'],
  ['links/00/id/0', { large }, undefined, 'set_data'],
  ['requests/00/id', {}, undefined],
  ['cancels/00/id', {}, undefined],
  ['config/scopes/all/pauses', {}, undefined],
  ['locks/deploy', null, 'preferred'],
  ['locks/deploy/lock-1', {}, 'preferred', 'create_ephemeral'],
  ['queues/items/entries/entry-1', {}, 'new'],
])('classifyWrite() ranks %s (row %#)', (path, record, priority, kind = 'create') => {
  expect(classify(`${IMAGES}/${path}`, record, kind)?.priority).toBe(priority);
});

test('classifyWrite() charges a write to its namespace, or else to its top-level znode', () => {
  const paths = [`${IMAGES}/tasks/00/id`, '/app/reeve/tasks/00/id', '/kafka/statuses/1', '/new'];
  expect(paths.map((path) => classify(path, {})?.ownerBytes)).toEqual([600, 300, 50, 0]);
});
