import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { atTestEnd, eventuallyPasses, startReeveCoordinator, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { Member, reeve } from '../fleet.ts';

let address = '';

beforeAll(async () => {
  ({ address } = await startReeveCoordinator({ tickMs: 500 }));
  const place = ['--connect', address];
  const members = [
    new Member('master', 'm', place),
    new Member('worker', 'a', [...place, '--commands', '--label', 'zone=a', '--label', 'disk=ssd', '--memory', '1G']),
    new Member('worker', 'b', [...place, '--commands', '--label', 'zone=b']),
  ];
  for (const member of members) {
    member.start();
    atTestEnd(() => member.stop());
  }
  for (const member of members) await member.ready();
}, 90_000);

async function run(...words: readonly string[]) {
  const child = new TestProcess(reeve(...words), { env: { REEVE_CONNECT: address, NO_COLOR: '1' } });
  const { code } = await child.exited;
  return { code, stdout: child.stdout, stderr: child.stderr };
}

/** Returns the worker that ran a task, according to `reeve tasks get`. */
async function workerOf(taskId: string): Promise<string | undefined> {
  const { stdout } = await run('tasks', 'get', taskId.trim(), '--json');
  return (JSON.parse(stdout) as { status?: { workerId?: string } }).status?.workerId;
}

async function ranOn(...words: readonly string[]): Promise<string> {
  const { stdout } = await run('submit', '--wait', '--json', ...words);
  const { taskId } = JSON.parse(stdout) as { taskId: string };
  return (await workerOf(taskId)) ?? stdout;
}

test('a task runs on a worker with the required labels and memory, however it is submitted', async () => {
  for (const [options, worker] of [
    [['--on', 'zone=a', '--on', 'disk=ssd'], /^a-/],
    [['--on', 'zone=b'], /^b-/],
    [['--memory', '0.5G'], /^a-/],
  ] as const) {
    expect(await ranOn(...options, '--', 'true')).toMatch(worker);
  }
  const file = join(temporaryDirectory(), 'tasks.ndjson');
  const lines = Array.from({ length: 6 }, () => '{"argv":["true"],"on":{"zone":"b"}}');
  writeFileSync(file, lines.join('\n'));
  const { stdout } = await run('submit', '--from', file, '--wait', '--json');
  const ids = [...new Set(stdout.match(/(?<="taskId":")[^"]+/g))];
  expect(ids).toHaveLength(6);
  for (const id of ids) expect(await workerOf(id)).toMatch(/^b-/);
  await run('schedules', 'put', 'there', '--every', '1d', '--on', 'zone=b', '--', 'true');
  expect((await run('schedules', 'get', 'there')).stdout).toMatch(/^requires +zone=b$/m);
  expect((await run('schedules', 'run', 'there', '--wait', '--json')).stdout).toMatch(/"workerId":"b-/);
});

test('a task that no worker can run waits, and status names the missing requirement', async () => {
  const ids = [
    (await run('submit', '--on', 'zone=c', '--', 'true')).stdout.trim(),
    (await run('submit', '--memory', '2G', '--', 'true')).stdout.trim(),
  ];
  const { reasons } = JSON.parse((await run('status', '--json')).stdout) as { reasons: unknown };
  expect(reasons).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ code: 'labels_not_offered', message: expect.stringContaining('zone=c') }),
      expect.objectContaining({ message: expect.stringMatching(/2048 MiB.*1024 MiB/) }),
    ]),
  );
  const reported = { code: 1, stdout: expect.stringContaining('zone=c') };
  await eventuallyPasses(async () => expect(await run('status', '--check')).toMatchObject(reported), 30_000);
  expect((await run('workers')).stdout).toMatch(/OFFERS.*\na-.* zone=a, disk=ssd, 1024 MiB /);
  await run('tasks', 'cancel', ...ids);
});

test.each([
  [['--on', 'zone'], 'NAME=VALUE'],
  [['--on', 'zone=a', '--on', 'zone=b'], 'zone=a is already set'],
  [['--memory', 'much'], 'Invalid memory size "much"'],
  [['--memory', '0'], '"0" must be between 1M and 1048576M'],
])('submit %j is rejected: %s', async (options, message) => {
  const { code, stderr } = await run('submit', ...options, '--', 'true');
  expect(stderr).toContain(message);
  expect(code).toBe(2);
});
