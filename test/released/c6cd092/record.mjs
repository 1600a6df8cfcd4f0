// Wrote the files beside it. usage: node record.mjs CHECKOUT, where CHECKOUT is a built checkout of c6cd0929
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

const here = import.meta.dirname;
const checkout = resolve(process.argv[2]);
const cwd = mkdtempSync(join(tmpdir(), 'record-'));
const entry = (name) => pathToFileURL(join(checkout, `dist/${name}.js`)).href;
// Keeps this machine's name, user and paths out of the data.
const ANONYMOUS = `import os from 'node:os'; import { syncBuiltinESMExports } from 'node:module';
  const user = { ...os.userInfo(), username: 'ada' };
  Object.assign(os, { userInfo: () => user, hostname: () => 'old-host' });
  syncBuiltinESMExports(); Error.stackTraceLimit = 0;`;
const preload = `data:text/javascript;base64,${btoa(ANONYMOUS)}`;
await import(preload);
Object.assign(process.env, { PHASE: 'old', LEDGER: join(cwd, 'ledger'), REEVE_ENTRY: entry('index') });
Object.assign(process.env, { NODE_OPTIONS: `--import=${preload}`, USER: 'ada', LOGNAME: 'ada' });

const launcher = join(checkout, 'bin/reeve.js');
const cli = (...words) => execFileSync(process.execPath, [launcher, ...words], { encoding: 'utf8' });
const query = (...words) =>
  JSON.parse(
    `[${cli(...words, '--json')
      .trim()
      .replaceAll('\n', ',')}]`,
  );
const children = [];
process.on('exit', () => children.map((child) => child.kill()));
async function start(...words) {
  const child = spawn(process.execPath, [launcher, ...words, '--json', '--log-level', 'error'], { cwd });
  children.unshift(child);
  return JSON.parse(String(await once(child.stdout, 'data')).split('\n')[0]);
}

process.env.REEVE_CONNECT = `127.0.0.1:${(await start('coordinator', '--port', '0', '--data-dir', 'data')).port}`;
await start('master', '--retain', '3650d', '--retain-failed', '3650d');
await start('worker', '--handlers', join(here, 'handlers.mjs'), '--concurrency', '4');
const reeve = await (await import(entry('index'))).connect();

const ids = {};
const submit = async (name, handler, payload, options) => {
  ids[name] = (await reeve.submit(handler, payload, options)).taskId;
};
const step = (payload) => ({ task: { handler: 'work', payload } });
// Without `version`, a false condition skips only its own step.
const unversioned = (name, first) => ({
  steps: {
    first,
    skipped: { after: 'first', when: { value: { $from: 'first' }, equals: 'never' }, ...step(`${name}/skipped`) },
    behind: { after: 'skipped', ...step(`${name}/behind`) },
  },
  result: { $from: 'behind' },
});

for (const name of ['shipped', 'cancelled']) await submit(name, 'order', name);
await submit('family', 'family', 'family');
await submit('secret', 'pay', { name: 'secret', card: '4242' }, { queue: 'later' });
await submit('blank', 'work ', 'blank', { queue: 'later', tags: { customer: 'süd' } });
for (const n of [1, 2]) await submit(`serial${n}`, 'work', `serial${n}`, { queue: 'later', keys: ['serial:a'] });
ids.flow = (await reeve.workflows.submit('flow', unversioned('flow', { signal: 'go' }))).taskId;
const later = { from: '2037-06-01' };
await reeve.schedules.put('quartz', { ...later, cron: '30 6 * * ? *', ...step('quartz') });
const nightly = { handler: 'workflow:nightly', payload: { workflow: unversioned('nightly', step('nightly/a')) } };
await reeve.schedules.put('nightly', { ...later, cron: '@daily', task: nightly });
const key = cli('token', 'create', 'shop', '--may', 'read,submit').trim();
await reeve.task(ids.family).finished();
for (const name of ['shipped', 'cancelled', 'flow'])
  while ((await reeve.task(ids[name]).describe()).state !== 'waiting') await sleep(200);
await sleep(3_000);

const { outboxRow } = await import(entry('outbox'));
const row = await outboxRow('work', 'outbox', { tags: { customer: 'süd' } });
const insert = `INSERT INTO reeve_outbox (id, request) VALUES ('${row.id}', '${row.request}');\n`;
writeFileSync(join(here, 'outbox.sql'), cli('outbox', 'schema', '--for', 'postgres') + insert);
ids.outbox = row.id;

const { tasks } = await reeve.tasks.list({}, { limit: 100 });
const facts = {
  ids,
  key,
  tasks: Object.fromEntries(tasks.map(({ taskId, state, spec, status }) => [taskId, { state, spec, status }])),
  audit: query('audit', '--all').map(({ id, by, action, object }) => ({ id, by, action, object })),
};
writeFileSync(join(here, 'expected/facts.json'), `${JSON.stringify(facts, null, 1)}\n`);
await reeve.close();
for (const child of children) await Promise.all([child.kill(), once(child, 'exit')]);
const owner = ['--owner=0', '--group=0', '--numeric-owner'];
execFileSync('tar', ['-czf', join(here, 'data.tar.gz'), '-C', cwd, '--exclude', '*.sock', ...owner, 'data']);
