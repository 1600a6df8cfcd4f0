import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { eventually, freePort, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { parseFailure } from '../json-output.ts';
import { type CommandResult, handlers, type LocalCluster, run, startBox } from './local-cluster.ts';

describe('reeve up', () => {
  let cluster: LocalCluster;
  let ask: (...words: readonly string[]) => Promise<CommandResult>;

  beforeAll(async () => {
    cluster = await startBox('--handlers', handlers);
    ask = (...words) => run(words, { connect: cluster.connect });
  }, 90_000);

  test('runs a handler task and prints its result', async () => {
    const { code, stdout, stderr } = await ask('submit', 'add', '--payload', '{"a":1,"b":2}', '--wait');
    expect({ code, stdout }).toEqual({ code: 0, stdout: '3\n' });
    expect(stderr).toMatch(/^task \S+ succeeded/);
  });

  test('runs a command and prints its output', async () => {
    expect(
      await ask('submit', '--wait', '--env', 'NAME=world', '--shell', 'echo "$0 $NAME"', '--', 'hello'),
    ).toMatchObject({
      code: 0,
      stdout: 'hello world\n',
    });
  });

  test("keeps a command's stdout and stderr separate and byte-exact", async () => {
    const line = 'printf 4; printf 2; printf careful >&2; exit $0';
    for (const code of [0, 3]) {
      const ended = await ask('submit', '--wait', '--shell', line, '--', `${code}`);
      expect(ended).toMatchObject({
        code: code === 0 ? 0 : 1,
        stdout: '42',
        stderr: expect.stringMatching(/^careful/),
      });
    }
  });

  test('reports truncated output', async () => {
    const { stdout, stderr } = await ask('submit', '--wait', '--', 'seq', '50000');
    expect(stdout).toMatch(/^[\d\n]{8000,8192}\n50000\n$/);
    expect(stderr).toContain('8 KiB');
  });

  test("prints a failed task's error and exits with 1", async () => {
    const { code, stderr } = await ask('submit', 'fail', '--wait');
    expect(code).toBe(1);
    expect(stderr).toMatch(/failed {2}handler_failed: no luck today/);
  });

  test('shows a task through submit, cancel and retry', async () => {
    const { stdout } = await ask('submit', 'untilCancelled');
    const taskId = stdout.trim();
    const state = async () => {
      const { stdout: json } = await ask('tasks', 'get', taskId, '--json');
      return (JSON.parse(json) as { state: string }).state;
    };
    await eventually(async () => (await state()) === 'running', { what: 'the task runs' });
    const refused = await ask('tasks', 'retry', taskId, '--json');
    expect([refused.code, JSON.parse(refused.stdout)]).toMatchObject([5, { error: { code: 'task_not_finished' } }]);
    expect(await ask('tasks', 'cancel', taskId, '--wait-timeout', '15s')).toMatchObject({
      code: 0,
      stdout: `${taskId}  cancelled\n`,
    });
    expect(await ask('tasks', 'cancel', taskId)).toMatchObject({
      code: 5,
      stderr: expect.stringContaining('already finished'),
    });
    expect(await ask('tasks', 'retry', taskId)).toMatchObject({ code: 0, stdout: `${taskId}  waiting again\n` });
    await eventually(async () => (await state()) === 'running', { what: 'the task runs again' });
    expect((await ask('tasks', 'list', '--state', 'running')).stdout).toContain(taskId);
    expect(await ask('tasks', 'cancel', taskId, '--wait-timeout', '15s')).toMatchObject({ code: 0 });
  });

  test('exits with 124 when the wait times out', async () => {
    const { code, stderr } = await ask('submit', 'nobodyHasThis', '--wait-timeout', '100ms');
    expect(code).toBe(124);
    expect(stderr).toMatch(/100 ms.*[0-9a-f-]{36}/);
    const told = await ask('submit', 'nobodyHasThis', '--wait-timeout', '100ms', '--json');
    expect(parseFailure(told)).toMatchObject({
      code: 'deadline_exceeded',
      taskId: expect.stringMatching(/^[0-9a-f-]{36}$/),
    });
  });

  test('reports why it is still waiting, and again when the reason changes', async () => {
    const queue = ['--queue', 'reports'];
    const env = { REEVE_CONNECT: cluster.connect, NO_COLOR: '1' };
    const waiting = await startProcess(reeve('submit', '--wait', ...queue, '--', 'true'), {
      env,
      ready: /reports/,
    });
    const worker = await startProcess(reeve('worker', '--handlers', handlers, '--queues', 'reports'), {
      env,
      ready: /started, connected to/,
    });
    await eventually(() => /reports.*\n.*commands/s.test(waiting.stderr), {
      what: 'the new reason is printed',
    });
    waiting.kill('SIGINT');
    expect((await waiting.exited).code).toBe(130);
    expect(waiting.stderr).toMatch(/Interrupted.*[0-9a-f-]{36}/s);
    await worker.stop();
  });

  test('explains why a task is waiting', async () => {
    const { stdout } = await ask('submit', 'nobodyHasThisEither');
    expect((await ask('tasks', 'get', stdout.trim())).stdout).toMatch(/waiting {2}.*nobodyHasThisEither/);
  });

  test('lists masters, workers and task counts', async () => {
    expect((await ask('masters', '--json')).stdout).toMatch(/"masterId":"master-1","role":"primary"/);
    expect((await ask('workers')).stdout).toMatch(/^WORKER .*\nworker-1-\S+ .* add, fail, untilCancelled, commands\n$/);
    const { stdout } = await ask('status', '--json');
    expect(JSON.parse(stdout)).toMatchObject({ workers: 1, masters: 1, primary: { masterId: 'master-1' } });
  });

  test('watches a task until it finishes', async () => {
    const { stdout: id } = await ask('submit', 'add', '--payload', '{"a":1,"b":2}', '--delay', '1h');
    const env = { REEVE_CONNECT: cluster.connect, NO_COLOR: '1' };
    const watching = await startProcess(reeve('tasks', 'watch', id.trim()), { env, ready: /waiting/ });
    expect(await ask('tasks', 'start', id.trim())).toMatchObject({ code: 0 });
    expect((await watching.exited).code).toBe(0);
    expect(watching.stdout).toMatch(/waiting[\s\S]* assigned {2}to worker-1-\S+[\s\S]* succeeded/);
  });

  test('says why a watched task is retried', async () => {
    const { stdout: id } = await ask('submit', 'fail', '--retries', '1', '--backoff', '2s', '--delay', '1h');
    const env = { REEVE_CONNECT: cluster.connect, NO_COLOR: '1' };
    const watching = await startProcess(reeve('tasks', 'watch', id.trim()), { env, ready: /waiting/ });
    await ask('tasks', 'start', id.trim());
    await watching.exited;
    expect(watching.stdout).toMatch(/ waiting {2}attempt 1 failed with \w+: no luck today[\s\S]* failed {2}/);
  });

  test('submits a file of tasks, and submits nothing if one line is invalid', async () => {
    const file = join(temporaryDirectory(), 'tasks.ndjson');
    const lines = Array.from({ length: 300 }, (_, a) =>
      JSON.stringify({ handler: 'add', payload: { a, b: 1 }, queue: 'later' }),
    );
    writeFileSync(file, `${lines.join('\n')}\n`);
    expect(await ask('submit', '--from', file)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('Submitted 300 tasks'),
    });
    writeFileSync(file, `${lines.join('\n')}\n{"handlr": "add"}\n`);
    const refused = await ask('submit', '--from', file);
    expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining('tasks.ndjson: line 301 ') });
    const { stdout } = await ask('tasks', 'list', '--queue', 'later', '--limit', '1000', '--json');
    expect(stdout.trim().split('\n')).toHaveLength(300);
  });

  test('reads tasks from a named pipe, and submits nothing if one line is invalid', async () => {
    const submit = (input: string) => run(['submit', '--from', '/dev/stdin'], { connect: cluster.connect, input });
    const task = '{"handler": "add", "queue": "piped"}\n';
    expect(await submit(`${task}${task}{"handler": "add", "queue": "no queue"}`)).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/standard input: line 3: .*"no queue"/),
    });
    expect(await submit(`${task}${task}`)).toMatchObject({ code: 0 });
    const { stdout } = await ask('tasks', 'list', '--queue', 'piped', '--json');
    expect(stdout.trim().split('\n')).toHaveLength(2);
  });

  test('tolerates a closed stdout', async () => {
    const list = reeve('tasks', 'list', '--limit', '1000', '--json', '--connect', cluster.connect).join(' ');
    const shell = new TestProcess(['bash', '--norc', '-c', `set -o pipefail; ${list} | head -n 1`], {});
    expect(await shell.exited).toEqual({ code: 0, signal: null });
    expect(shell.stdout.trim().split('\n')).toHaveLength(1);
    expect(shell.stderr).toBe('');
  });
});

describe('without a coordinator', () => {
  test('every command fails within seconds, naming the address and the fix', async () => {
    const connect = `127.0.0.1:${await freePort()}`;
    const quiet = ['--log-level', 'error', '--start-timeout', '1ms'];
    const commands = [
      ['status'],
      ['tasks', 'list'],
      ['submit', 'add'],
      ['master', ...quiet],
      ['worker', '--commands', ...quiet],
    ];
    for (const { code, stderr } of await Promise.all(commands.map((words) => run(words, { connect })))) {
      expect(code).toBe(4);
      expect(stderr).toContain(connect);
      expect(stderr).toContain('reeve up');
      expect(stderr.trim().split('\n').length).toBeLessThanOrEqual(2);
    }
  }, 60_000);
});

describe('a usage error', () => {
  test.each<[string, readonly string[], string]>([
    ['an unknown command', ['subm'], 'Did you mean submit?'],
    ['an unknown option', ['submit', 'a', '--quue', 'q'], 'Did you mean --queue?'],
    ['an extra argument', ['status', 'now'], 'too many arguments'],
    ['a missing id', ['tasks', 'get'], "missing required argument 'id'"],
    ['an invalid id', ['tasks', 'get', 'x'], 'Invalid task id "x"'],
    ['an invalid duration', ['submit', 'a', '--delay', 'soon'], 'Invalid duration "soon"'],
    ['an invalid number', ['submit', 'a', '--priority', 'high'], 'between -1000 and 1000'],
    ['an invalid state', ['tasks', 'list', '--state', 'done'], 'waiting, running, succeeded'],
    ['a missing payload file', ['submit', 'a', '--payload', '@/no/such'], 'Cannot read the payload'],
    ['no command after the dashes', ['submit', '--'], 'Missing command after "--"'],
    ['a file and a handler', ['submit', 'a', '--from', 'b'], '--from cannot be combined'],
    ['a missing task file', ['submit', '--from', '/no/such'], 'Cannot read /no/such'],
    ['a worker without handlers', ['worker'], 'has nothing to run'],
    ['a coordinator without a data directory', ['coordinator'], '--data-dir'],
    ['an invalid log level', ['status', '--log-level', 'loud'], 'debug, info'],
  ])('in %s is reported in one or two lines, with exit code 2', async (_what, words, message) => {
    const { code, stdout, stderr } = await run(words);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toContain(message);
    expect(stderr.trim().split('\n').length).toBeLessThanOrEqual(2);
  });

  test('goes to standard error even if the parent opened an IPC channel', async () => {
    const [node = '', ...words] = reeve('worker', '--handlers', '/no/such.mjs');
    const child = spawn(node, words, { stdio: ['ignore', 'ignore', 'pipe', 'ipc'] });
    expect(await text(child.stderr as Readable)).toContain('Cannot read /no/such.mjs');
  });

  test('is printed as JSON with --json', async () => {
    const { code, stderr } = await run(['tasks', 'get', 'x', '--json']);
    expect(code).toBe(2);
    expect(JSON.parse(stderr)).toMatchObject({
      error: { code: 'invalid_task', message: expect.stringContaining('"x"') },
    });
  });
});

describe('help', () => {
  test.each(['', 'tasks list'])('for "reeve %s" has an example', async (command) => {
    const { code, stdout } = await run([...command.split(' ').filter(Boolean), '--help']);
    expect(code).toBe(0);
    expect(stdout).toMatch(/Examples:\n {2}\$ reeve /);
  });
});
