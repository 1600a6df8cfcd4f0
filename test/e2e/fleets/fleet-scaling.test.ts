import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { eventually, temporaryDirectory } from '@reeve/testkit';
import { readLedgers } from '../ledger.ts';
import { FleetStage, goodRelease, QUICK } from './fleet-stage.ts';

const TEST_MS = 60_000;
const base = { handlers: 'handlers.mjs', release: goodRelease(1), roll: QUICK };
let stage: FleetStage;

beforeAll(async () => {
  stage = await FleetStage.open(['h1', 'h2']);
}, TEST_MS);

function startedIn(directory: string): number {
  return [...readLedgers(directory).values()].filter(({ starts }) => starts.length > 0).length;
}

test(
  'scaling down loses no long task and uses up none of its attempts',
  async () => {
    const fleet = { ...base, fleet: 'shrinking', count: 3, slots: 1, queues: 'shrinking', stop: { drainMs: '100ms' } };
    await stage.deploy(fleet);
    const directory = temporaryDirectory();
    const request = { handler: 'work', payload: { directory, ms: 2_500 }, queue: 'shrinking' };
    const tasks = await stage.reeve.submitAll([request, request, request]);
    await eventually(() => startedIn(directory) === 3, { what: 'all run' });
    expect((await stage.run('fleet', 'scale', 'shrinking', '1')).exit.code).toBe(0);
    const statuses = await Promise.all(tasks.map((task) => task.finished()));
    expect(statuses.filter(({ outcome }) => outcome !== 'succeeded')).toEqual([]);
    await stage.until('shrinking', 'one is left', (workers) => workers.length === 1);
  },
  TEST_MS,
);

test(
  'neither a deployment nor scaling interrupts a long at-most-once task',
  async () => {
    const directory = temporaryDirectory();
    const release = join(directory, 'release');
    const fleet = {
      ...base,
      fleet: 'patient',
      count: 2,
      slots: 1,
      commands: true,
      queues: 'patient',
      stop: { drainMs: '100ms' },
    };
    await stage.deploy(fleet);
    const line = `touch ${directory}/$REEVE_TASK_ID; until [ -e ${release} ]; do sleep 0.1; done; echo done`;
    const submit = () => stage.reeve.submitCommand(['/bin/sh', '-c', line], { repeat: 'once', queue: 'patient' });
    const tasks = [await submit(), await submit()];
    const isRunning = ({ taskId }: { taskId: string }) => existsSync(join(directory, taskId));
    await eventually(() => tasks.every(isRunning), { what: 'both run' });
    const rolled = stage.apply({ ...fleet, count: 1, release: goodRelease(2) });
    expect((await rolled.exited).code).toBe(0);
    const waits = await stage.until(
      'patient',
      'the old ones wait',
      (workers) => workers.filter(({ reason = '' }) => reason.includes('at-most-once')).length === 2,
    );
    expect(waits).toHaveLength(3);
    writeFileSync(release, '');
    const statuses = await Promise.all(tasks.map((task) => task.finished()));
    expect(statuses).toMatchObject([{ outcome: 'succeeded' }, { outcome: 'succeeded' }]);
    await stage.until('patient', 'the old ones are gone', (workers) => workers.length === 1);
  },
  TEST_MS,
);

test(
  'a fleet scales up from zero when a task is waiting',
  async () => {
    await stage.deploy({ ...base, fleet: 'asleep', queues: 'asleep', scale: { min: 0, max: 2 } });
    expect(await stage.workers('asleep')).toEqual([]);
    const task = await stage.reeve.submit('work', { directory: temporaryDirectory(), ms: 1 }, { queue: 'asleep' });
    expect(await task.finished()).toMatchObject({ outcome: 'succeeded' });
  },
  TEST_MS,
);

test(
  'a drained host is vacated once others have taken over, and is used again after resume',
  async () => {
    const fleet = { ...base, fleet: 'moving', count: 2, queues: 'moving' };
    await stage.deploy(fleet);
    const drained = await stage.run('hosts', 'drain', 'h1', '--for', '1h');
    expect([drained.exit.code, drained.stderr]).toEqual([0, '']);
    let fewest = 2;
    const isMoved = async () => {
      const workers = await stage.reeve.workers();
      fewest = Math.min(fewest, workers.filter(({ record }) => record?.fleet === 'moving').length);
      return (await stage.workers('moving')).every(({ host }) => host === 'h2');
    };
    await eventually(isMoved, { what: 'all run on the other host', deadlineMs: 30_000 });
    expect(fewest).toBe(2);
    // No other host is available.
    expect((await stage.run('hosts', 'drain', 'h2')).stderr).toMatch(/\bagent\b.*\bscale\b/);
    expect((await stage.run('hosts', 'resume', 'h1', 'h2')).exit.code).toBe(0);
    await stage.run('fleet', 'scale', 'moving', '4');
    const isSpread = (workers: readonly { host: string; phase: string }[]) =>
      workers.filter(({ host, phase }) => host === 'h1' && phase === 'healthy').length === 2;
    await stage.until('moving', 'the host is used again', isSpread);
  },
  TEST_MS,
);
