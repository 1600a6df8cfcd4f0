import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { HistoryStore } from '@reeve/task-store';
import { TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { startServer, WAIT_MS } from './server.ts';

test(
  'reeve serve has the API, health and metrics on one port, and stops its coordinator last',
  async () => {
    const directory = temporaryDirectory();
    const words = ['--data-dir', directory, '--port', '0'];
    const server = await startServer([...words, '--public-url', 'http://reeve.test']);
    const get = (path: string, key?: string) =>
      fetch(`${server.url}${path}`, { headers: key === undefined ? {} : { authorization: `Bearer ${key}` } });
    expect(Object.keys((await server.readHealth()).components)).toEqual([
      'coordinator',
      'master',
      'history',
      'console',
    ]);
    const key = await server.run('token create app --may read');
    const responses = await Promise.all([get('/api/v1/tasks', key), get('/api/v1/tasks'), get('/metrics', key)]);
    expect(responses.map(({ status }) => status)).toEqual([200, 401, 401]);

    const token = readFileSync(join(directory, 'serve/metrics-token'), 'utf8').trim();
    const lines = (await (await get('/metrics', token)).text()).trim().split('\n');
    const series = lines.map((line) => line.replace(/ \S+$/, ''));
    expect(new Set(series).size).toBe(series.length);
    for (const name of ['znode_count', 'reeve_primary', 'reeve_history_database_up', 'reeve_console_requests_total']) {
      expect(series).toContainEqual(expect.stringContaining(`${name}{reeve_component=`));
    }

    const client = await connect({ servers: server.connect });
    const history = (await new HistoryStore(client, '/reeve').read().finally(() => client.close()))?.servers[0]
      ?.address;
    const direct = await Promise.all(['/healthz', '/metrics'].map((path) => fetch(`${history}${path}`)));
    expect(direct.map(({ status }) => status)).toEqual([200, 404]);

    const second = new TestProcess(reeve('serve', '--http-port', '0', ...words), {});
    expect((await second.exited).code).toBe(5);
    expect(await server.process.stop(WAIT_MS)).toEqual({ code: 0, signal: null });
    const log = server.process.stderr.trim().split('\n');
    expect(JSON.parse(log.at(-1) ?? '')).toMatchObject({ component: 'coordinator', event: 'coordinator_stopped' });
    expect(server.process.stderr + server.process.stdout).not.toMatch(new RegExp(`link_|${token}`));
    expect(readFileSync(join(directory, '.gitignore'), 'utf8')).toMatch(/^\*$/m);
  },
  WAIT_MS,
);
