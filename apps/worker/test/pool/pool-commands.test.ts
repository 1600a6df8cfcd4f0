import { describe, expect, test } from '@jest/globals';
import { monotonicMs } from '@reeve/execution';
import { eventually } from '@reeve/testkit';
import { AMPLE_GRACE_MS, isAlive, PoolHarness } from './pool-harness.ts';

const harness = new PoolHarness({ slots: 2, modules: [] });
const { pool } = harness;

/** Two processes that record their pids and ignore SIGTERM. */
const stubborn = (name: string) =>
  `trap '' TERM; (trap '' TERM; sleep 1000 & wait) & echo "$! $$" > ${harness.file(name)}; while :; do sleep 1; done`;

async function pidsIn(name: string): Promise<readonly number[]> {
  const line = await eventually(() => harness.lines(name)[0], { what: 'the command has noted its processes' });
  return line.split(' ').map(Number);
}

test('a pool without handlers starts', async () => {
  expect(await pool.start()).toEqual([]);
});

describe('a command that exits', () => {
  test('returns its exit code and output', async () => {
    const result = await harness.result(harness.shell('echo out; echo err >&2'));
    expect(result).toEqual({ exitCode: 0, stdout: 'out\n', stderr: 'err\n' });
  });

  test('receives its task id, attempt and fencing token in its environment', async () => {
    const line = 'echo $REEVE_TASK_ID $REEVE_ATTEMPT $REEVE_FENCE $MINE';
    const work = { kind: 'command', argv: ['/bin/sh', '-c', line], env: { MINE: 'yes' } } as const;
    const execution = harness.add(work, { attempt: 3, fence: 99 });
    expect(await harness.result(execution)).toMatchObject({ stdout: `${execution.taskId} 3 99 yes\n` });
  });

  test('passes arguments without a shell unless it has a shell line', async () => {
    const plain = harness.add({ kind: 'command', argv: ['echo', '$HOME;', '`id`'] });
    const shell = harness.add({ kind: 'command', argv: ['zero', 'one'], shell: 'echo $0 $1' });
    expect(await harness.result(plain)).toMatchObject({ stdout: '$HOME; `id`\n' });
    expect(await harness.result(shell)).toMatchObject({ stdout: 'zero one\n' });
  });

  test('the result holds the last 8 KiB of output over the result limit, and records the truncation', async () => {
    const result = await harness.result(harness.shell('yes 012345678 | head -n 100000; echo 1'));
    expect(result).toEqual({
      exitCode: 0,
      stdout: `${'012345678\n'.repeat(819)}1\n`,
      stderr: '',
      stdoutTruncated: true,
    });
  });

  test('the result holds all output up to the result limit', async () => {
    const roomy = new PoolHarness({ modules: [], resultBytesMax: 256 * 1024 });
    const shell = 'yes | head -n 50000';
    const spec = roomy.add({ kind: 'command', argv: [], shell });
    expect(await roomy.result(spec)).toEqual({ exitCode: 0, stdout: 'y\n'.repeat(50_000), stderr: '' });
  });

  test('an environment that is too large for the operating system fails without a retry', async () => {
    const spec = harness.add({ kind: 'command', argv: ['true'], env: { LARGE: 'x'.repeat(3_000_000) } });
    const error = { code: 'command_failed', message: expect.stringContaining('too large') };
    expect(await harness.end(spec)).toMatchObject({ retry: 'never', error });
  });

  test.each([
    ['exit 4', { exitCode: 4, message: '"/bin/sh" exited with code 4', stdout: 'out\n' }],
    ['kill -SEGV $$', { signal: 'SIGSEGV', message: '"/bin/sh" was killed by SIGSEGV', stdout: 'out\n' }],
  ])('%s fails', async (line, error) => {
    const end = await harness.end(harness.shell(`echo out; ${line}`));
    expect(end).toMatchObject({ kind: 'failed', retry: 'policy', error: { code: 'command_failed', ...error } });
  });

  test('fails if the program does not exist', async () => {
    const error = await harness.error(harness.add({ kind: 'command', argv: ['/no/such/program'] }));
    expect(error).toMatchObject({
      code: 'command_failed',
      message: expect.stringMatching(/ENOENT/),
    });
  });

  test('fails without a retry if an argument contains a null byte', async () => {
    const end = await harness.end(harness.add({ kind: 'command', argv: ['echo', 'a\0b'] }));
    expect(end).toMatchObject({ retry: 'never', error: { code: 'command_failed' } });
  });

  test('takes its background processes with it', async () => {
    const result = await harness.result(harness.shell('sleep 1000 & echo $!'));
    const pid = Number((result as { stdout: string }).stdout);
    await eventually(() => !isAlive(pid), { what: 'the process in the background is gone' });
  });
});

describe('a long-running command', () => {
  test('receives SIGTERM first, and its exit code and output are recorded', async () => {
    const patient = new PoolHarness({ modules: [], graceMs: AMPLE_GRACE_MS });
    const spec = patient.shell(`trap "echo bye; exit 1" TERM; sleep 1000 & echo $$ > ${harness.file('trapped')}; wait`);
    await pidsIn('trapped');
    patient.pool.abort(spec, 'cancelled');
    expect(await patient.error(spec)).toMatchObject({ code: 'cancelled', exitCode: 1, stdout: 'bye\n' });
  });

  test('is killed with its descendants if it ignores SIGTERM for the grace period', async () => {
    const spec = harness.shell(stubborn('cancelled'));
    const pids = await pidsIn('cancelled');
    pool.abort(spec, 'cancelled');
    expect(await harness.error(spec)).toMatchObject({ code: 'cancelled', signal: 'SIGKILL' });
    await eventually(() => !pids.some(isAlive), { what: 'all its processes are gone' });
  });

  test('is killed when the lease expires', async () => {
    const execution = harness.shell(stubborn('lease'));
    const pids = await pidsIn('lease');
    pool.renewLease(monotonicMs() + 100);
    expect(await harness.error(execution)).toMatchObject({ code: 'worker_lost' });
    await eventually(() => !pids.some(isAlive), { what: 'all its processes are gone' });
    pool.renewLease(monotonicMs() + 60_000);
    expect(await harness.result(harness.shell('echo again'))).toMatchObject({ stdout: 'again\n' });
  });

  test('is killed when the pool stops', async () => {
    harness.shell(stubborn('stopped'));
    const pids = await pidsIn('stopped');
    await pool.stop();
    await eventually(() => !pids.some(isAlive), { what: 'all its processes are gone' });
  });
});
