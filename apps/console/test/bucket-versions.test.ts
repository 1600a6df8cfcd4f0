import { describe, expect, test } from '@jest/globals';
import type { WatchedEvent } from '@reeve/client';
import { bucketOf, Layout, type TaskId } from '@reeve/tasks';
import { BucketVersions } from '../src/cache/bucket-versions.ts';

const layout = new Layout();
const TASK = '01a28bbb-6359-7233-9b86-478b71968801' as TaskId;
const name = bucketOf(TASK);

/** What each transaction does to the folders of a bucket. */
const DEEDS = {
  submit: [['created', 'tasks']],
  submitTwo: [
    ['created', 'tasks'],
    ['created', 'tasks'],
  ],
  finish: [['created', 'statuses']],
  rerun: [['deleted', 'statuses']],
  delete: [
    ['deleted', 'tasks'],
    ['deleted', 'statuses'],
  ],
} as const;

type Deed = keyof typeof DEEDS;

/** The stats of a bucket after these transactions, and their events. */
function history(deeds: readonly Deed[]) {
  const empty = { cversion: 0, numChildren: 0, pzxid: 1 };
  const stats = { name, tasks: { ...empty }, statuses: { ...empty } };
  const events = deeds.flatMap((deed, at) =>
    DEEDS[deed].map(([type, folder]): WatchedEvent => {
      const [stat, zxid] = [stats[folder], at + 2];
      stat.cversion += 1;
      stat.numChildren += type === 'created' ? 1 : -1;
      stat.pzxid = zxid;
      return { type, path: `${layout[folder]}/${name}/${TASK}`, zxid };
    }),
  );
  return { stats: [stats], events };
}

/** Has known the bucket since it was empty, and was told these events. */
function told(events: readonly WatchedEvent[]): BucketVersions {
  const versions = new BucketVersions(layout);
  versions.catchUp(history([]).stats);
  for (const event of events) versions.count(event);
  return versions;
}

const NOTHING = { changed: [], rerun: [] };
const CHANGED = { changed: [name], rerun: [] };
const RERUN = { changed: [name], rerun: [name] };

describe('the versions of buckets', () => {
  test.each<[readonly Deed[], readonly Deed[], object]>([
    [[], [], NOTHING],
    [['submit', 'finish', 'rerun', 'finish', 'delete'], [], NOTHING],
    [[], ['submit'], CHANGED],
    [['submit'], ['finish'], CHANGED],
    [['submit', 'finish'], ['delete', 'submit', 'finish'], CHANGED],
    [['submit', 'finish', 'rerun'], ['finish'], CHANGED],
    [['submit', 'finish'], ['rerun', 'finish'], RERUN],
    [['submitTwo', 'finish', 'finish'], ['rerun', 'delete', 'finish'], RERUN],
  ])('told of %j but not of %j, know what they have missed, once', (seen, unseen, missed) => {
    const versions = told(history(seen).events);
    const { stats } = history([...seen, ...unseen]);
    expect([versions.catchUp(stats), versions.catchUp(stats)]).toEqual([missed, NOTHING]);
  });

  test('miss the second half of a transaction', () => {
    const { events, stats } = history(['submitTwo']);
    expect(told(events.slice(0, 1)).catchUp(stats)).toEqual(CHANGED);
  });

  test('miss what came before the last event', () => {
    const { events, stats } = history(['submit', 'submit']);
    expect(told(events.slice(1)).catchUp(stats)).toEqual(CHANGED);
  });

  test('take no other history for theirs, though it has as many changes', () => {
    expect(told(history(['submit', 'submit']).events).catchUp(history(['submitTwo']).stats)).toEqual(CHANGED);
  });

  test('do not trust events without a zxid', () => {
    const { events, stats } = history(['submit']);
    expect(told(events.map((event) => ({ ...event, zxid: -1 }))).catchUp(stats)).toEqual(CHANGED);
  });

  test('trust nothing once events were dropped', () => {
    const versions = told([]);
    versions.forget();
    expect(versions.catchUp(history([]).stats)).toEqual(RERUN);
  });
});
