import { expect, test } from '@jest/globals';

import { countRows, DelayIndex, decodePage, encodePage, type IndexPage } from '@reeve/scheduler';
import { BUCKETS, type TaskId } from '@reeve/tasks';
import { seededRandom } from '@reeve/testkit';
import { idOf } from '../../tasks/test/fixtures.ts';
import type { IndexEntry } from '../src/delay-index/delay-index.ts';

const AHEAD_MS = 1_000;

/** An index beside a map of what it should hold, and the pages that a primary would have stored. */
class Model {
  readonly index = new DelayIndex(AHEAD_MS);
  readonly entries = new Map<TaskId, IndexEntry>();
  readonly pages = new Map<string, IndexPage | undefined>();
  #written = 0;

  store(): void {
    while (this.index.unstored > 0) this.#write(this.index.buildPage());
    for (let names = this.index.selectForCompaction(); names.length > 0; names = this.index.selectForCompaction()) {
      this.#write(this.index.compact(new Map(names.map((name) => [name, this.pages.get(name)]))));
      for (const name of names) {
        this.pages.delete(name);
        this.index.pages.delete(name);
      }
    }
  }

  #write(page: IndexPage): void {
    if (countRows(page) === 0) return;
    const name = String(++this.#written);
    this.pages.set(name, decodePage(encodePage(page, 'tree'), 'tree'));
    this.index.markStored(name, this.pages.get(name));
  }
}

test.each([1, 2, 3])('DelayIndex agrees with a map, and its pages stay complete and compact (seed %d)', (seed) => {
  const random = seededRandom(seed);
  const pick = (count: number) => Math.floor(random() * count);
  const model = new Model();
  const { index, entries } = model;
  let now = 0;
  for (let step = 0; step < 12_000; step += 1) {
    // Three buckets, so that their tables grow, collide and shrink.
    const taskId = idOf(pick(600) * BUCKETS + pick(3));
    const entry = { taskId, mzxid: step, queue: `q${pick(3)}`, dueAt: now + 1_000 * (4 + pick(100)) };
    if (index.take(taskId)?.dueAt !== entries.get(taskId)?.dueAt) throw new Error(`wrong row at step ${step}`);
    entries.delete(taskId);
    if (random() < (step < 8_000 ? 0.8 : 0.05) && index.add(entry, now)) entries.set(taskId, entry);
    if (step % 97 === 0) model.store();
    if (step % 400 !== 0) continue;
    now += 2_000;
    const due = [...entries.values()].filter(({ dueAt }) => dueAt <= now).map((one) => one.taskId);
    expect(
      index
        .takeDue(now)
        .map((one) => one.taskId)
        .sort(),
    ).toEqual(due.sort());
    for (const one of due) entries.delete(one);
    expect(index.dueAt).toBeGreaterThan(now);
    expect(index.queues.count('q1')).toBe([...entries.values()].filter(({ queue }) => queue === 'q1').length);
  }
  model.store();
  expect([...index.listIds()].sort()).toEqual([...entries.keys()].sort());
  const restarted = new DelayIndex(AHEAD_MS);
  const pages = [...model.pages.values()] as IndexPage[];
  for (const [at, page] of pages.entries()) restarted.addUnchecked(`${at}`, page, []);
  expect(restarted.unstored).toBe(0);
  expect([...entries.keys()].map((taskId) => restarted.take(taskId)?.dueAt)).toEqual(
    [...entries.values()].map(({ dueAt }) => dueAt),
  );
  expect(pages.reduce((rows, page) => rows + countRows(page), 0)).toBeLessThanOrEqual(2 * entries.size);
});

test('decodePage() rejects a page of another tree, and a damaged one', () => {
  const index = new DelayIndex(AHEAD_MS);
  index.add({ taskId: idOf(1), mzxid: 1, queue: 'q', dueAt: 60_000 }, 0);
  const data = encodePage(index.buildPage(), 'a');
  expect(decodePage(data, 'a')).toEqual(index.buildPage());
  const damaged = [
    null,
    data.subarray(0, -1),
    data.subarray(1),
    Buffer.concat([data.subarray(0, -1), Buffer.of(0x80)]),
  ];
  expect([decodePage(data, 'b'), ...damaged.map((bytes) => decodePage(bytes, 'a'))]).toEqual(Array(5).fill(undefined));
});

test('DelayIndex selects a useless page for compaction, although the others are current', () => {
  const model = new Model();
  model.index.add({ taskId: idOf(1), mzxid: 1, queue: 'q', dueAt: 60_000 }, 0);
  model.store();
  model.index.markStored('foreign', undefined);
  expect(model.index.selectForCompaction()).toEqual(['foreign']);
});
