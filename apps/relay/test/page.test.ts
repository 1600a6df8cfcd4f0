import { expect, test } from '@jest/globals';
import { newTaskId, ReeveError, type ReeveErrorCode } from '@reeve/sdk';
import { Lanes } from '../src/lanes.ts';
import { Page } from '../src/page.ts';
import { parseRow, type Row, type TaskRow } from '../src/parse-row.ts';

function toRows(...requests: readonly object[]): readonly Row[] {
  return requests.map((fields, at) => {
    const request = JSON.stringify({ handler: 'a', ...fields });
    return parseRow({ seq: at + 1, id: newTaskId(), request, bytes: request.length, ageMs: 0 }, { commands: false });
  });
}

/** Works through a page. A run fails as a whole if `refuse` has a code for one of its rows. */
function relay(page: Page, refuse: (row: TaskRow) => ReeveErrorCode | false) {
  const submitted: number[] = [];
  let runs = 0;
  for (let run = page.takeRun(); run.length > 0; run = page.takeRun()) {
    const code = (run as readonly TaskRow[]).map(refuse).find(Boolean);
    runs += 1;
    if (code) page.finishRun(run, [{ rows: run, error: new ReeveError({ code }, code) }]);
    else {
      submitted.push(...run.map(({ seq }) => seq));
      page.finishRun([], []);
    }
  }
  return { submitted, runs, states: Object.fromEntries(page.changes.map(({ seq, state }) => [seq, state])) };
}

const isFull = (queue: string) => (row: TaskRow) => row.task.spec.queue === queue && 'queue_full';

test('Page finds one invalid row among many in few runs', () => {
  const page = new Page(toRows(...Array(1_000).fill({})), { lanes: new Lanes(), own: undefined, now: 0 });
  const { submitted, runs, states } = relay(page, ({ seq }) => seq === 700 && 'task_exists');
  expect(states).toEqual({ 700: 'invalid' });
  expect(submitted).toHaveLength(999);
  expect(runs).toBeLessThan(40);
});

test('Page holds the rows of a full queue, and the rows that follow them through a chain of keys', () => {
  const rows = toRows(
    { queue: 'full', keys: ['serial:a'] },
    { keys: ['serial:a', 'serial:b'] },
    { keys: ['serial:b'] },
    { keys: ['serial:c'] },
    { queue: 'full' },
  );
  const { submitted, states } = relay(new Page(rows, { lanes: new Lanes(), own: undefined, now: 0 }), isFull('full'));
  expect(submitted).toEqual([4]);
  expect(states).toEqual(Object.fromEntries([1, 2, 3, 5].map((seq) => [seq, 'held:queue:full'])));
});

test('Page moves a held row to the lane of its next obstacle, and stops at its own', () => {
  const [rows, lanes] = [
    toRows({ queue: 'b', keys: ['serial:a'] }, { queue: 'a', keys: ['serial:a'] }, { queue: 'a' }),
    new Lanes(),
  ];
  for (const row of rows) lanes.hold('queue:a', row, { now: 0 });
  const moved = relay(new Page(rows, { lanes, own: 'queue:a', now: 0 }), isFull('b'));
  expect(moved).toMatchObject({ submitted: [3], states: { 1: 'held:queue:b', 2: 'held:queue:b' } });

  lanes.close('queue:a');
  const page = new Page(rows.slice(0, 2), { lanes, own: 'queue:b', now: 0 });
  expect(relay(page, isFull('b'))).toMatchObject({ submitted: [], states: {} });
  expect(page.pending).toHaveLength(2);
  expect(page.stopReason).toBe('queue_full');
});

test('Page holds all large rows after one failure of the blob store', () => {
  const large = { payload: 'x'.repeat(100_000) };
  const page = new Page(toRows(large, {}, large), { lanes: new Lanes(), own: undefined, now: 0 });
  expect(relay(page, ({ seq }) => seq !== 2 && 'blob_store_unavailable')).toEqual({
    submitted: [2],
    runs: 2,
    states: { 1: 'held:blobs', 3: 'held:blobs' },
  });
});

test('Page submits alternating kinds of task in few runs, and keeps the order of a serial key', () => {
  const mixed = Array.from({ length: 100 }, (_, at) => (at % 2 === 0 ? {} : { unique: `${at}` }));
  const rows = toRows(...mixed, { unique: 'last', keys: ['serial:a'] }, { keys: ['serial:a'] });
  const { submitted, runs } = relay(new Page(rows, { lanes: new Lanes(), own: undefined, now: 0 }), () => false);
  expect(runs).toBe(3);
  expect(submitted.slice(-2)).toEqual([101, 102]);
});
