import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';
import type { TaskPage } from '@reeve/console/answers';
import { openApi } from '@reeve/console/openapi';
import { startReeve } from '@reeve/library/testing';
import { atTestEnd, eventuallyPasses, temporaryDirectory } from '@reeve/testkit';
import { buildExample, EXAMPLE_NAME } from '../../../apps/console-web/src/data/curl-examples.ts';
import { startConsole } from '../console-stage.ts';

jest.setTimeout(120_000);

const SETTINGS = ['rates', 'breakers', 'weights', 'keys', 'schedules', 'subscriptions', 'tokens', 'handlers'];

/** Runs a script as it is. The configuration file makes curl report each status. An endless stream stops at its first event. */
async function runInShell(script: string, env: Readonly<Record<string, string>>) {
  const shell = spawn('sh', ['-c', script], { env: { PATH: process.env.PATH, ...env }, detached: true });
  let [stdout, stderr] = ['', ''];
  shell.stderr.on('data', (data) => (stderr += data));
  shell.stdout.on('data', (data) => (stdout += data));
  if (script.endsWith('/events"')) shell.stdout.once('data', () => process.kill(-(shell.pid as number)));
  await once(shell, 'close');
  return { stdout, stderr };
}

test('every example of the API page runs as copied, and changes no task or setting', async () => {
  const calls: string[] = [];
  const mail = (outcome: string) => {
    calls.push(outcome);
    if (outcome === 'fail') throw new Error('no');
  };
  const cluster = await startReeve({ handlers: { mail }, onError: () => {} });
  atTestEnd(cluster.stop);
  const { ask, key, port } = await startConsole(cluster.connect);
  for (const payload of ['fail', 'pass'])
    await (await cluster.reeve.submit('mail', payload, { retries: 0 })).finished();
  await ask('/tasks', { handler: 'mail', payload: 'later', delayMs: 3_600_000 });
  await ask('/rates/queue/default', { rate: '99/s' }, 'PUT');
  await ask('/schedules/nightly', { cron: '0 0 29 2 *', task: { handler: 'mail' } }, 'PUT');
  const readState = async () => {
    const { tasks } = await ask<TaskPage>('/tasks?limit=1000');
    const isLeftOver = ({ spec, state }: (typeof tasks)[number]) =>
      spec?.queue === EXAMPLE_NAME && state === 'cancelled';
    const settings = JSON.stringify(await Promise.all(SETTINGS.map((name) => ask(`/${name}`))));
    return {
      tasks: tasks.filter((task) => !isLeftOver(task)),
      settings: JSON.parse(settings.replace(/,"usedAt":\d+/g, '')),
    };
  };
  await eventuallyPasses(async () =>
    expect((await readState()).tasks).toMatchObject(
      ['waiting', 'succeeded', 'failed'].map((state) => ({ state, spec: {} })),
    ),
  );
  const before = await readState();

  const home = temporaryDirectory();
  writeFileSync(join(home, '.curlrc'), 'write-out = "%{stderr}%{http_code} %{method} %{url}\\n"\n');
  const { paths } = openApi() as { paths: Record<string, Record<string, { operationId: string }>> };
  const [faults, without] = [[] as object[], [] as string[]];
  for (const [path, methods] of Object.entries(paths))
    for (const [method, { operationId }] of Object.entries(methods)) {
      const request = `${method.toUpperCase()} ${path.replace('/api/v1', '')}`;
      const script = buildExample(`http://127.0.0.1:${port}`, request, operationId);
      if (script === undefined) {
        without.push(request);
        continue;
      }
      const { stdout, stderr } = await runInShell(script, { KEY: key, CURL_HOME: home });
      const own = new RegExp(`^20\\d ${method.toUpperCase()} \\S+${path.replace(/\{\w+\}/g, '[^/]+')}(\\?|$)`, 'm');
      const hasWorked = path.endsWith('/events') ? /^(retry|event|data|):/.test(stdout) : own.test(stderr);
      if (!hasWorked || /^(?!20\d ).+/m.test(stderr)) faults.push({ request, stderr, stdout: stdout.slice(0, 600) });
    }

  expect(faults).toEqual([]);
  expect(without.filter((request) => !/ \/(fleets\/|workers|emits|session)/.test(request))).toEqual([]);
  await eventuallyPasses(async () => expect(await readState()).toEqual(before));
  const { queues } = await ask<{ queues: readonly object[] }>('/queues');
  expect(queues.filter((queue) => 'limit' in queue || 'paused' in queue)).toEqual([]);
  expect(calls).toEqual(['fail', 'pass']);
});
