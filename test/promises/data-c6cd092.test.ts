import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { connect, type Reeve } from '@reeve/sdk';
import { startProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../e2e/fleet.ts';
import { describeWith } from '../interop/foreign-cases.ts';
import { binaries, POSTGRES, startPostgres } from '../interop/postgres.ts';
import { releasedDirectory } from './releases.ts';
import { HANDLERS_ENV, parseLines, RETAIN_ALL, runChecked, serve, unpack } from './stored-data.ts';

const DIRECTORY = join(releasedDirectory, 'c6cd092');
const WITHIN = { timeoutMs: 50_000 };
const { ids, key, tasks, audit } = JSON.parse(readFileSync(join(DIRECTORY, 'expected/facts.json'), 'utf8'));

let address = '';
let client: Reeve;
/** The file to which the stored handlers append the name of each piece of work. */
let ledger = '';

const task = (name: string) => client.task(ids[name]);
const query = async (...words: readonly string[]) =>
  parseLines(await runChecked(reeve(...words, '--connect', address, '--json')));
const start = (...words: readonly string[]) =>
  startProcess(reeve(...words, '--connect', address, '--json', '--log-level', 'error'), {
    env: { ...HANDLERS_ENV, PHASE: 'new', LEDGER: ledger },
    ready: /\n/,
    readyDeadlineMs: WITHIN.timeoutMs,
  });
const readWork = (name: string) =>
  readFileSync(ledger, 'utf8')
    .split('\n')
    .filter((line) => line.startsWith(name));

beforeAll(async () => {
  ledger = join(temporaryDirectory(), 'ledger');
  writeFileSync(ledger, '');
  address = await serve(await unpack(join(DIRECTORY, 'data.tar.gz')));
  await start('master', ...RETAIN_ALL);
  client = await connect({ connect: address });
}, 2 * WITHIN.timeoutMs);
afterAll(() => client.close());

// The groups run in order, on the same data. If one fails, see CONTRIBUTING.md.
describe('data written by c6cd092, before a worker runs', () => {
  test('all tasks are unchanged', async () => {
    const { tasks: found } = await client.tasks.list({}, { limit: 100 });
    expect(found.map(({ taskId }) => taskId).sort()).toEqual(Object.keys(tasks).sort());
    expect(Object.fromEntries(found.map((report) => [report.taskId, report]))).toMatchObject(tasks);
  });

  test('the audit log keeps its entries', async () => {
    const entries = await query('audit', '--since', '2027-01-01', '--all');
    expect(entries).toEqual(expect.arrayContaining(audit.map((entry: object) => expect.objectContaining(entry))));
  });

  test('the API key keeps its rights', async () => {
    const [{ port } = {}] = parseLines((await start('console', '--port', '0')).stdout);
    const get = async (route: string) =>
      (await fetch(`http://127.0.0.1:${port}/api/v1${route}`, { headers: { authorization: `Bearer ${key}` } })).status;
    expect([await get('/tasks'), await get('/audit')]).toEqual([200, 403]);
  });
});

describe('data written by c6cd092, with a worker', () => {
  beforeAll(() => start('worker', '--handlers', join(DIRECTORY, 'handlers.mjs'), '--queues', 'default,later'));

  const runSchedule = async (name: string) => {
    const [{ taskId } = {}] = await query('schedules', 'run', name);
    return client.task(taskId as string).result(WITHIN);
  };

  test('a suspended task continues', async () => {
    await task('shipped').sendSignal('go');
    expect(await task('shipped').result(WITHIN)).toEqual([
      'shipped/charge old',
      'shipped/reserve old',
      'shipped/ship new',
    ]);
    expect(readWork('shipped')).toEqual(['shipped/ship']);
  });

  test('a cancellation undoes the stored step and child', async () => {
    await task('cancelled').cancel();
    expect(await task('cancelled').finished(WITHIN)).toMatchObject({ outcome: 'cancelled' });
    expect(readWork('cancelled')).toEqual(['cancelled/release', 'cancelled/refund']);
  });

  test('a retry runs only the failed child', async () => {
    await task('family').retry();
    expect(await task('family').result(WITHIN)).toEqual(['family/first old', 'family/second! new']);
    expect(readWork('family')).toEqual(['family/second!']);
  });

  test('waiting tasks run, and one whose name is not valid for new tasks can be cancelled', async () => {
    expect(await task('secret').result(WITHIN)).toEqual(['secret new', '4242']);
    await task('serial2').result(WITHIN);
    expect(readWork('serial')).toEqual(['serial1', 'serial2']);
    await task('blank').cancel();
    expect(await task('blank').finished(WITHIN)).toMatchObject({ outcome: 'cancelled' });
  });

  test('workflows without a version keep their rules, in a run and in a schedule', async () => {
    await task('flow').sendSignal('go');
    expect([await task('flow').result(WITHIN), await runSchedule('nightly')]).toEqual([
      'flow/behind new',
      'nightly/behind new',
    ]);
  });

  test('a schedule whose expression is not valid for new ones still runs', async () => {
    expect(await client.schedules.get('quartz')).toMatchObject({ cron: ['30 6 * * ? *'] });
    expect(await runSchedule('quartz')).toBe('quartz new');
  });
});

describeWith('postgresql', POSTGRES)('an outbox written by c6cd092', () => {
  test('is relayed', async () => {
    const url = `postgres://postgres@127.0.0.1:${await startPostgres()}/postgres`;
    execFileSync(join(binaries(), 'psql'), ['-q', '-v', 'ON_ERROR_STOP=1', '-f', join(DIRECTORY, 'outbox.sql'), url]);
    await start('outbox', 'run', 'shop', '--database', url);
    expect(await task('outbox').result(WITHIN)).toBe('outbox new');
  });
});
