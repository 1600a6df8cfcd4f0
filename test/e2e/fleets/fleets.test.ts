import { beforeAll, expect, test } from '@jest/globals';
import type { TaskStatus } from '@reeve/sdk';
import { eventually, temporaryDirectory } from '@reeve/testkit';
import { readLedgers } from '../ledger.ts';
import { FleetStage, goodRelease, QUICK, releaseOf } from './fleet-stage.ts';

const TEST_MS = 90_000;
let stage: FleetStage;

beforeAll(async () => {
  // The stage's tick alone would limit the workers' sessions to four seconds, and a lost lease repeats a task.
  stage = await FleetStage.open(['h1', 'h2'], ['maxSessionTimeout=10000']);
}, TEST_MS);

test(
  'a rolling deployment under load loses no task, runs none twice, and keeps full capacity',
  async () => {
    const fleet = { fleet: 'loaded', handlers: 'handlers.mjs', slots: 2, count: 2, queues: 'loaded', roll: QUICK };
    await stage.deploy({ ...fleet, release: goodRelease(1) });
    const directory = temporaryDirectory();
    const applied = stage.apply({ ...fleet, release: goodRelease(2) });
    const ends: Promise<TaskStatus>[] = [];
    let accepting = 2;
    let unfinished = 0;
    const isOver = async () => {
      for (; unfinished < 6; unfinished += 1) {
        const task = await stage.reeve.submit('work', { directory, ms: 1_000 }, { queue: 'loaded' });
        ends.push(task.finished().finally(() => (unfinished -= 1)));
      }
      const workers = await stage.reeve.workers();
      accepting = Math.min(accepting, workers.filter(({ record }) => record?.phase === 'accepting').length);
      return !applied.running;
    };
    await eventually(isOver, { what: 'the rollout has finished', deadlineMs: TEST_MS });
    expect((await applied.exited).code).toBe(0);
    expect((await Promise.all(ends)).filter(({ outcome }) => outcome !== 'succeeded')).toEqual([]);
    const ledgers = [...readLedgers(directory).values()];
    expect(ledgers.filter(({ starts, ends: ended }) => starts.length !== 1 || ended.length !== 1)).toEqual([]);
    expect(accepting).toBe(2);
  },
  TEST_MS,
);

test(
  "fleet logs shows the workers' output, and reports an unknown worker",
  async () => {
    const release = releaseOf({ version: 1, code: `console.log('here I am'); export const work = () => 1;` });
    await stage.deploy({ fleet: 'talking', handlers: 'handlers.mjs', count: 2, release, roll: QUICK });
    const shown = await stage.run('fleet', 'logs', 'talking');
    const speakers = [...shown.stdout.matchAll(/^(talking-1-\d) {2}here I am$/gm)].map(([, name]) => name);
    expect(speakers.toSorted()).toEqual(['talking-1-1', 'talking-1-2']);
    const missed = await stage.run('fleet', 'logs', 'talking', '--worker', 'talking-1-7');
    expect([missed.stdout, missed.stderr]).toEqual(['', expect.stringContaining('talking-1-7')]);
  },
  TEST_MS,
);
