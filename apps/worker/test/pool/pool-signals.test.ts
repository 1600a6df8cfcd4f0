import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { eventually } from '@reeve/testkit';
import { PoolHarness } from './pool-harness.ts';

/**
 * systemd stops a service by signalling all of its processes: the worker, which these tests play, its runners and the
 * commands.
 */
const harness = new PoolHarness({ slots: 2 });

beforeAll(() => harness.pool.start());
afterEach(() => harness.pool.abortAll('draining'));

describe('a handler whose runner receives SIGTERM', () => {
  const linger = async (name: string) => {
    const pid = await harness.result(harness.handle('act', { does: 'pid' }));
    const execution = harness.handle('linger', { log: harness.file(`${name}.log`), file: harness.file(name) });
    await eventually(() => harness.lines(`${name}.log`), { what: 'the handler runs' });
    process.kill(pid as number, 'SIGTERM');
    return execution;
  };

  test('finishes', async () => {
    const execution = await linger('unhurt');
    await harness.result(harness.shell(`: > '${harness.file('unhurt')}'`));
    expect(await harness.end(execution)).toMatchObject({ kind: 'succeeded' });
  });

  test('is reassigned if it fails, because the signal may be the cause', async () => {
    const execution = await linger('hurt');
    await harness.result(
      harness.shell(`echo fail > '${harness.file('new')}'; mv '${harness.file('new')}' '${harness.file('hurt')}'`),
    );
    expect(await harness.end(execution)).toMatchObject({ kind: 'failed', retry: 'reassign' });
  });
});

describe('a command that receives SIGTERM', () => {
  const start = async (name: string, line: string) => {
    const execution = harness.shell(`${line}; echo $PPID $$ > '${harness.file(name)}'; sleep 60 & wait`);
    const noted = () => /^(\d+) (\d+)$/.exec(harness.lines(name)[0] ?? '') ?? undefined;
    const [, runner, command] = await eventually(noted, { what: 'the command runs' });
    return { execution, runner: Number(runner), command: Number(command) };
  };

  test('fails if only the command was signalled', async () => {
    const { execution, command } = await start('alone', ':');
    process.kill(command, 'SIGTERM');
    expect(await harness.end(execution)).toMatchObject({ retry: 'policy', error: { signal: 'SIGTERM' } });
  });

  test.each([
    ['ends by it', ':', { signal: 'SIGTERM' }],
    ['fails because of it', 'trap "exit 7" TERM', { exitCode: 7 }],
  ])('is reassigned if it %s while the whole service is stopped', async (name, line, error) => {
    const { execution, runner, command } = await start(name, line);
    for (const pid of [runner, command]) process.kill(pid, 'SIGTERM');
    expect(await harness.end(execution)).toMatchObject({ retry: 'reassign', error });
  });
});
