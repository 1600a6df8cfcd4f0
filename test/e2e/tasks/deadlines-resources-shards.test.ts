import { beforeAll, expect, test } from '@jest/globals';
import { eventually } from '@reeve/testkit';
import { FleetStage, QUICK } from '../fleets/fleet-stage.ts';

let stage: FleetStage;

beforeAll(async () => {
  stage = await FleetStage.open([]);
  await stage.agent('gpu-host', '--resource', 'cpu=4', '--devices', 'gpu=4,5');
  await stage.deploy({ fleet: 'f', commands: true, count: 2, resources: { cpu: 2, gpu: 1 }, roll: QUICK });
}, 60_000);

async function submit(...words: readonly string[]) {
  const { exit, stdout } = await stage.run('submit', '--wait', '--json', ...words);
  return { code: exit.code, ...(JSON.parse(stdout) as { status: { result: unknown } }).status };
}

test('an agent gives its workers disjoint devices, and tasks wait for them or expire', async () => {
  const { reeve } = stage;
  const devices = (await reeve.workers()).flatMap(({ record }) => record?.devices?.gpu ?? []);
  expect(devices.toSorted()).toEqual(['4', '5']);
  const needs = { gpu: 1 };
  const holders = await reeve.submitAll([1, 2].map(() => ({ argv: ['sleep', '600'], needs })));
  const blocked = await reeve.submitCommand(['sh', '-c', 'echo $CUDA_VISIBLE_DEVICES'], { needs });
  await eventually(async () => (await blocked.describe()).reason?.code === 'resources_busy', {
    what: 'the task is blocked',
  });
  const expired = await submit('--needs', 'gpu=1', '--start-within', '50ms', '--shell', 'true');
  expect(expired).toMatchObject({ code: 1, outcome: 'expired', attempts: 0 });
  for (const holder of holders) await holder.cancel();
  expect(await blocked.result()).toMatchObject({ stdout: expect.stringMatching(/^[45]\n$/) });
  const overdue = await reeve.submitCommand(['sleep', '600'], { needs, deadline: 200 });
  expect(await overdue.finished()).toMatchObject({
    outcome: 'cancelled',
    cancellation: { reason: 'deadline_exceeded' },
  });
});

test('the deadline of a sleeping workflow cancels it', async () => {
  const run = await stage.reeve.workflows.submit('nap', { steps: { nap: { sleep: '1h' } } }, null, { deadline: 500 });
  expect(await run.finished()).toMatchObject({ outcome: 'cancelled', cancellation: { reason: 'deadline_exceeded' } });
});

test('a schedule runs shards, and a broadcast runs once on a host with two workers', async () => {
  const task = { argv: [], shell: 'echo $REEVE_SHARD_INDEX/$REEVE_SHARD_COUNT', shards: 3, needs: { cpu: 2 } };
  await stage.reeve.schedules.put('sharded', { cron: '0 0 29 2 *', task });
  const { stdout } = await stage.run('schedules', 'run', 'sharded', '--wait', '--json');
  expect(JSON.parse(stdout).status.result).toMatchObject([0, 1, 2].map((index) => ({ stdout: `${index}/3\n` })));
  expect((await stage.run('schedules', 'get', 'sharded')).stdout).toMatch(/^parts +3 shards\nneeds +cpu=2$/m);
  const { result } = await submit('--each-host', '--shell', 'echo pruned');
  const outcome = {
    outcome: 'succeeded',
    taskId: expect.any(String),
    result: expect.objectContaining({ stdout: 'pruned\n' }),
  };
  expect(result).toEqual({ 'gpu-host': outcome });
});
