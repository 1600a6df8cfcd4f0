import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { getSession } from '@reeve/sdk/following';
import { TaskChangesStore } from '@reeve/task-store';
import { atTestEnd, eventually, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

jest.setTimeout(180_000);

const HANDLERS = fileURLToPath(new URL('../fixtures/replay-handlers.mjs', import.meta.url));

test('tasks replay runs a live or archived task from its records, and no step unless it is told to', async () => {
  const cluster = await startReeve({ handlers: HANDLERS, history: true });
  atTestEnd(cluster.stop);
  const ledger = join(temporaryDirectory(), 'ledger');
  const task = await cluster.reeve.submit('order', { ledger });
  await task.finished();
  const [child] = (await cluster.reeve.list({ handler: 'pack' })).tasks.map(({ taskId }) => taskId);
  const start = (taskId: string | undefined, words: readonly string[], env: Record<string, string> = {}) =>
    new TestProcess(reeve('tasks', 'replay', `${taskId}`, HANDLERS, '--connect', cluster.connect, ...words), { env });
  const replay = async (
    taskId: string | undefined,
    words: readonly string[] = [],
    env: Record<string, string> = {},
  ) => {
    const process = start(taskId, ['--json', ...words], env);
    const { code } = await process.exited;
    return { code, stderr: process.stderr, ...JSON.parse(process.stdout || '{}') };
  };
  const before = await task.steps();
  const effects = 'charge\npack\nship\nrefund\n';

  const [failed, stopped, renamed, plain, unknown, stuck] = await Promise.all([
    replay(task.taskId, ['--run']),
    replay(task.taskId, ['--from', 'ship']),
    replay(task.taskId, [], { RENAMED: '1' }),
    replay(child),
    replay(task.taskId, ['--from', 'shipping']),
    replay(task.taskId, ['--from', 'ship', '--run'], { STUCK: '1' }),
  ]);
  expect(failed).toMatchObject({ code: 1, end: 'failed', error: { code: 'step_failed' }, ran: [] });
  expect(failed.stderr).toContain('paid at 5');
  expect(stopped).toMatchObject({ code: 0, end: 'stopped', before: 'step "ship"' });
  expect(renamed).toMatchObject({ code: 1, difference: expect.stringContaining('"charge"') });
  expect(plain).toMatchObject({ code: 0, end: 'stopped', before: 'handler' });
  expect(unknown).toMatchObject({ code: 2, stderr: expect.stringContaining('has no recorded step') });
  expect(stuck).toMatchObject({ end: 'waiting', ran: [{ name: 'stuck', error: { code: 'aborted' } }] });
  expect([readFileSync(ledger, 'utf8'), await task.steps()]).toEqual([effects, before]);

  const { connection, layout, history } = getSession(cluster.reeve);
  const taskIds = [task.taskId, child as typeof task.taskId];
  await eventually(async () => (await history.get(taskIds)).size === 2, { what: 'the tasks are archived' });
  await connection.run((client) => new TaskChangesStore(client, layout).remove(taskIds));
  expect(await task.describe()).toMatchObject({ archived: true });
  const again = await replay(task.taskId, ['--from', 'ship', '--run']);
  expect(again).toMatchObject({ end: 'failed', ran: [{ name: 'ship', error: { message: 'no address' } }] });
  expect(await replay(child, ['--run'])).toMatchObject({ code: 0, end: 'succeeded', result: 'a box' });

  const debugged = start(task.taskId, ['--from', 'ship', '--run', '--inspect-port', '0'], { FIXED: '1' });
  const findUrl = () => /ws:\/\/\S+(?=\n)/.exec(debugged.stderr)?.[0];
  await eventually(findUrl, { what: 'it waits for a debugger', deadlineMs: 60_000 });
  const socket = new WebSocket(findUrl() as string);
  socket.onopen = () => socket.send('{"id":1,"method":"Runtime.runIfWaitingForDebugger"}');
  socket.onmessage = () => socket.close();
  expect([(await debugged.exited).code, debugged.stdout]).toEqual([
    0,
    expect.stringContaining('Returned "shipped a box"'),
  ]);
  expect(readFileSync(ledger, 'utf8')).toBe(`${effects}ship\npack\nship\n`);
});
