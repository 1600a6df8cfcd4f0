import { describe, expect, test } from '@jest/globals';
import type { WatchedEvent } from '@reeve/client';
import { bucketOf, Layout, type TaskId } from '@reeve/tasks';
import { BucketVersions } from '../src/cache/bucket-versions.ts';

const layout = new Layout();
const TASK = '01a28bbb-6359-7233-9b86-478b71968801' as TaskId;
const name = bucketOf(TASK);

/** The effect of each transaction on a bucket's parent znodes. */
const EFFECTS = {
  submit: [['created', 'tasks']],
  submitTwo: [
    ['created', 'tasks'],
    ['created', 'tasks'],
  ],
  finish: [['created', 'statuses']],
  retry: [['deleted', 'statuses']],
  delete: [
    ['deleted', 'tasks'],
    ['deleted', 'statuses'],
  ],
} as const;

type Transaction = keyof typeof EFFECTS;

/** Returns a bucket's stats after these transactions, and their events. */
function history(transactions: readonly Transaction[]) {
  const empty = { cversion: 0, numChildren: 0, pzxid: 1 };
  const stats = { name, tasks: { ...empty }, statuses: { ...empty } };
  const events = transactions.flatMap((deed, at) =>
    EFFECTS[deed].map(([type, folder]): WatchedEvent => {
      const [stat, zxid] = [stats[folder], at + 2];
      stat.cversion += 1;
      stat.numChildren += type === 'created' ? 1 : -1;
      stat.pzxid = zxid;
      return { type, path: `${layout[folder]}/${name}/${TASK}`, zxid };
    }),
  );
  return { stats: [stats], events };
}

/** Returns versions that started with an empty bucket and received these events. */
function afterEvents(events: readonly WatchedEvent[]): BucketVersions {
  const versions = new BucketVersions(layout);
  versions.catchUp(history([]).stats);
  for (const event of events) versions.count(event);
  return versions;
}

const NOTHING = { changed: [], retried: [] };
const CHANGED = { changed: [name], retried: [] };
const RETRIED = { changed: [name], retried: [name] };

describe('BucketVersions', () => {
  test.each<[readonly Transaction[], readonly Transaction[], object]>([
    [[], [], NOTHING],
    [['submit', 'finish', 'retry', 'finish', 'delete'], [], NOTHING],
    [[], ['submit'], CHANGED],
    [['submit'], ['finish'], CHANGED],
    [['submit', 'finish'], ['delete', 'submit', 'finish'], CHANGED],
    [['submit', 'finish', 'retry'], ['finish'], CHANGED],
    [['submit', 'finish'], ['retry', 'finish'], RETRIED],
    [['submitTwo', 'finish', 'finish'], ['retry', 'delete', 'finish'], RETRIED],
  ])('after seeing %j and missing %j, reports the gap once', (seen, unseen, missed) => {
    const versions = afterEvents(history(seen).events);
    const { stats } = history([...seen, ...unseen]);
    expect([versions.catchUp(stats), versions.catchUp(stats)]).toEqual([missed, NOTHING]);
  });

  test('detects a missed second half of a transaction', () => {
    const { events, stats } = history(['submitTwo']);
    expect(afterEvents(events.slice(0, 1)).catchUp(stats)).toEqual(CHANGED);
  });

  test('detects an event missed before the last one', () => {
    const { events, stats } = history(['submit', 'submit']);
    expect(afterEvents(events.slice(1)).catchUp(stats)).toEqual(CHANGED);
  });

  test('detects a different history with the same number of changes', () => {
    expect(afterEvents(history(['submit', 'submit']).events).catchUp(history(['submitTwo']).stats)).toEqual(CHANGED);
  });

  test('does not trust events without a zxid', () => {
    const { events, stats } = history(['submit']);
    expect(afterEvents(events.map((event) => ({ ...event, zxid: -1 }))).catchUp(stats)).toEqual(CHANGED);
  });

  test('reports every bucket after events were dropped', () => {
    const versions = afterEvents([]);
    versions.forget();
    expect(versions.catchUp(history([]).stats)).toEqual(RETRIED);
  });
});
