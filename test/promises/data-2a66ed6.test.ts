import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { connect, type Reeve, type TaskFilter } from '@reeve/sdk';
import { eventually, startProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../e2e/fleet.ts';
import { releasedDirectory } from './releases.ts';
import { HANDLERS_ENV, type Line, parseLines, RETAIN_ALL, runChecked, serve, unpack } from './stored-data.ts';

/** What the release recorded about the data that it wrote. */
interface Facts {
  /** The ids of the stored tasks by name. */
  readonly ids: Readonly<Record<string, string>>;
  /** An API key that may read, submit and operate. */
  readonly key: string;
  /** The ids of the events that a reader of the stream of `chat` received. */
  readonly eventIds: Readonly<Record<string, string>>;
  readonly expected: Readonly<Record<string, Line>>;
}

const DIRECTORY = join(releasedDirectory, '2a66ed6');
const DEADLINE_MS = 50_000;
const TEXT = 'žluťoučký 🐎';
const { ids, key, eventIds, expected } = JSON.parse(
  readFileSync(join(DIRECTORY, 'expected/facts.json'), 'utf8'),
) as Facts;

let address = '';
let client: Reeve;
/** The file to which the stored handlers append the name of each piece of work. */
let ledger = '';

const idOf = (name: string) => ids[name] as string;
const task = (name: string) => client.task(idOf(name));
const result = (name: string) => task(name).result({ timeoutMs: DEADLINE_MS });
const run = (...words: readonly string[]) => runChecked(reeve(...words, '--connect', address));
const query = async (...words: readonly string[]) => parseLines(await run(...words, '--json'));
const start = (...words: readonly string[]) =>
  startProcess(reeve(...words, '--connect', address, '--json', '--log-level', 'error'), {
    env: { ...HANDLERS_ENV, PHASE: 'new', LEDGER: ledger },
    ready: /"pid".*\n/,
    readyDeadlineMs: DEADLINE_MS,
  });

const large = (word: string) => `${word} ${TEXT} `.repeat(15_000);
/** Large values are compared by digest, so that a failure does not print them. */
const digest = (value: unknown) => createHash('sha256').update(JSON.stringify(value)).digest('hex');
const readLedger = () => readFileSync(ledger, 'utf8').split('\n').filter(Boolean).sort();
/** Returns the recorded facts whose title starts with `kind`, each with the name of its task. */
const factsOf = (kind: string) =>
  Object.entries(expected)
    .filter(([title]) => title.startsWith(`${kind} `))
    .map(([title, fact]) => [title.slice(kind.length + 1), fact] as const);

async function listTasks(filter: TaskFilter = {}) {
  const { tasks, next } = await client.tasks.list(filter, { limit: 500 });
  expect(next).toBeUndefined();
  return Object.fromEntries(tasks.map((report) => [report.taskId, report]));
}

async function readStream(name: string, after?: string): Promise<readonly unknown[]> {
  const events: unknown[] = [];
  for await (const event of task('chat').stream(name, { timeoutMs: DEADLINE_MS, ...(after && { after }) }))
    events.push(event.type === 'chunk' ? event.value : `${event.type} ${event.step}`);
  return events;
}

beforeAll(async () => {
  ledger = join(temporaryDirectory(), 'ledger');
  writeFileSync(ledger, '');
  const data = await unpack(join(DIRECTORY, 'data.tar.gz'));
  address = await serve(data);
  await start('history', '--port', '0', '--retain', '3650d', '--min-free', '0', '--data-dir', join(data, 'history'));
  client = await connect({ connect: address });
  await eventually(() => task('archived').describe(), { what: 'history answers', deadlineMs: DEADLINE_MS });
}, 2 * DEADLINE_MS);
afterAll(() => client.close());

// The three groups run in order, on the same data. If one fails, see CONTRIBUTING.md.
describe('data written by 2a66ed6, before a master runs', () => {
  test('all tasks are unchanged', async () => {
    const tasks = await listTasks();
    expect(tasks).toMatchObject(expected['all tasks'] as Line);
    expect(Object.keys(tasks).sort()).toEqual(Object.keys(expected['all tasks'] as Line).sort());
  });

  test.each(factsOf('report of'))('the report of %s is unchanged', async (name, report) => {
    expect(await task(name).describe()).toMatchObject(report);
  });

  test.each(factsOf('children of'))('%s keeps its children', async (name, children) => {
    expect(Object.keys(await listTasks({ parent: idOf(name) })).sort()).toEqual(children);
  });

  test.each(factsOf('workflow'))('the workflow %s keeps its steps', async (name, steps) => {
    expect((await client.workflows.get(idOf(name))).steps).toMatchObject(steps);
  });

  test.each(factsOf('steps of'))('%s keeps its journal', async (name, journal) => {
    expect(await task(name).steps()).toMatchObject(journal);
  });

  test('archived tasks keep their tags, logs and results', async () => {
    expect(Object.keys(await listTasks({ tags: { customer: 'süd' } })).sort()).toEqual(expected['archived by tag']);
    expect(await run('tasks', 'logs', idOf('archived'))).toContain('log of archived');
    expect(await result('archivedFlow')).toEqual({ each: ['archivedFlow/a old 1', 'archivedFlow/b old 1'] });
  });

  test('queue settings, API keys and the audit log are unchanged', async () => {
    expect((await client.queues.get('small')).maxBacklog).toBe(expected['maximum backlog']);
    expect(await query('token', 'list')).toMatchObject(expected['API keys'] as Line);
    expect(await query('token', 'audit')).toMatchObject(expected.audit as Line);
  });

  test('retries and deletions wait for the migration', async () => {
    const refusal = { code: 'not_initialised', facts: { reason: 'data_not_migrated' } };
    await expect(task('family').retry()).rejects.toMatchObject(refusal);
    await expect(client.tasks.delete({ parent: idOf('family') })).rejects.toMatchObject(refusal);
  });

  test('large values are whole', async () => {
    expect(await query('history', 'verify')).toMatchObject(expected.blobs as Line);
    const values = [
      JSON.parse(await run('tasks', 'get', idOf('largeDone'), '--payload')),
      await result('largeDone'),
      JSON.parse(await run('tasks', 'get', idOf('largeStepDone'), '--step', 'make')),
      await result('archivedLarge'),
    ] as readonly Line[];
    expect(values.map(({ value }) => digest(value))).toEqual(
      ['done', 'done', 'step', 'archived'].map((word) => digest(large(word))),
    );
  });
});

describe('data written by 2a66ed6, before a worker runs', () => {
  beforeAll(() => start('master', ...RETAIN_ALL));

  test.each(factsOf('workflow'))('the workflow %s keeps its steps after the migration', async (name, steps) => {
    expect((await client.workflows.get(idOf(name))).steps).toMatchObject(steps);
  });

  test('the API key keeps its rights', async () => {
    const [{ port } = {}] = parseLines((await start('console', '--port', '0')).stdout);
    const get = async (route: string, bearer: string) =>
      (await fetch(`http://127.0.0.1:${port}/api/v1${route}`, { headers: { authorization: `Bearer ${bearer}` } }))
        .status;
    expect([await get('/tasks', key), await get('/audit', key), await get('/tasks', `${key}x`)]).toEqual([
      200, 403, 401,
    ]);
  });

  test('a full queue refuses a task', async () => {
    await expect(client.submit('work', 'refused', { queue: 'small' })).rejects.toMatchObject({ code: 'queue_full' });
  });

  test('deduplication keys and signal ids still hold', async () => {
    const duplicate = await client.submit('work', 'duplicate', { unique: 'waiting' });
    expect(duplicate).toMatchObject({ joined: true, taskId: ids.joinedWaiting });
    expect(await task('mailbox').sendSignal('letter', 'again', { id: 'letter-1' })).toMatchObject({ duplicate: true });
    expect(await task('from').sendSignal('go', 'again', { id: 'first-run' })).toMatchObject({ duplicate: true });
  });

  test('bulk changes spare the tasks that a family needs', async () => {
    expect(await client.tasks.delete({ tags: { joined: 'yes' } })).toMatchObject({ done: 0, skipped: 2 });
    expect(await client.tasks.delete({ parent: idOf('fanOut') })).toMatchObject({ done: 0, skipped: 5 });
    expect(await client.tasks.retry({ handler: 'family' })).toMatchObject({ done: 0 });
  });
});

/** A stored task, the call that lets it continue, its result, and the work that it has yet to run. */
type Resumption = readonly [name: string, resume: (name: string) => unknown, result: unknown, work: readonly string[]];

const wait = () => {};
const go = (name: string) => task(name).sendSignal('go', 'late');
const retry = (name: string) => task(name).retry();
const retryWorkflow = (name: string) => run('workflows', 'retry', idOf(name));
const LATE = { name: 'go', payload: 'late' };

// A result names the work, the phase in which it ran, and how often it had run in that phase.
const RESUMPTIONS: readonly Resumption[] = [
  ['chat', go, 'said', ['outro']],
  [
    'fanOut',
    go,
    {
      first: 'fanOut/first old 1',
      each: ['fanOut/a old 1', 'fanOut/b old 1', 'fanOut/c old 1'],
      go: LATE,
      last: 'fanOut/last new 1',
    },
    ['last'],
  ],
  [
    'from',
    go,
    {
      first: 'from/first old 1',
      each: ['from/a old 2', 'from/b old 2', 'from/c old 2'],
      go: LATE,
      last: 'from/last new 1',
    },
    ['last'],
  ],
  [
    'tolerated',
    retryWorkflow,
    {
      each: ['tolerated/a old 1', null, 'tolerated/c old 1'],
      strict: ['tolerated/x old 1', 'tolerated/y! new 1'],
      last: 'tolerated/last new 1',
    },
    ['y!', 'last'],
  ],
  [
    'nested',
    retryWorkflow,
    {
      first: 'nested/first old 1',
      inner: { first: 'nested/inner/first old 1', second: 'nested/inner/second! new 1' },
      durable: ['nested/durable/first old 1', 'nested/durable/child old 1', 'nested/durable/second! new 1'],
      last: 'nested/last new 1',
    },
    ['inner/second!', 'durable/second!', 'last'],
  ],
  [
    'family',
    retry,
    ['family/first old 1', 'family/once old 1', 'family/child! new 1', 'family/last new 1'],
    ['child!', 'last'],
  ],
  ['joiner', go, ['joiner/finished old 1', 'joiner/waiting new 1'], ['waiting']],
  ['joinedFlow', go, { joined: 'joinedFlow/finished old 1', go: LATE }, []],
  ['shards', retry, ['shards/0 old 1', 'shards/1! new 1', 'shards/2 old 1', 'shards/3! new 1'], ['1!', '3!']],
  ['mailbox', go, ['mailbox/first old 1', 'late', 'small', large('signal')], []],
  [
    'earlySignal',
    (name) => task(name).sendSignal('letter', 'late', { id: 'late' }),
    ['earlySignal/first new 1', 'early', 'over HTTP', 'late'],
    ['first'],
  ],
  ['largeWaiting', wait, { ran: 'largeWaiting new 1', value: large('waiting') }, ['']],
  ['largeStep', go, { ran: 'largeStep/make old 1', value: large('step') }, []],
  ['nap', wait, ['nap/first old 1', 'nap/last new 1'], ['last']],
  ['napFlow', wait, { first: 'napFlow/first old 1', last: 'napFlow/last new 1' }, ['last']],
  ['backlog1', wait, 'backlog1 new 1', ['']],
  ['backlog2', wait, 'backlog2 new 1', ['']],
];

const toLedgerLines = (name: string, work: readonly string[]) =>
  work.map((item) => (item === '' ? name : `${name}/${item}`)).sort();

describe('data written by 2a66ed6, with a worker', () => {
  beforeAll(() =>
    start(
      'worker',
      '--handlers',
      join(DIRECTORY, 'handlers.mjs'),
      '--concurrency',
      '8',
      '--queues',
      'default,later,small',
      '--session-timeout',
      '30s',
    ),
  );

  test.each(RESUMPTIONS)('%s finishes without repeating any work', async (name, resume, value, work) => {
    await resume(name);
    expect(await result(name)).toEqual(value);
    expect(readLedger().filter((line) => line.split('/')[0] === name)).toEqual(toLedgerLines(name, work));
  });

  test('the readers of a stream resume from the ids of their events', async () => {
    expect(await readStream('text', eventIds.void)).toEqual(['reset answer', 'one', TEXT, 'outro']);
    expect(await readStream('text', eventIds.reset)).toEqual(['one', TEXT, 'outro']);
    expect(await readStream('text', eventIds.one)).toEqual([TEXT, 'outro']);
    expect(await readStream('text')).toEqual(['intro', 'one', TEXT, 'outro']);
    const bulk = Array.from({ length: 10 }, (_, n) => String(n).repeat(30_000));
    expect((await readStream('bulk')).map(digest)).toEqual(bulk.map(digest));
    expect(await task('chat').describe()).toMatchObject({ published: { stage: 'done' } });
  });

  test('retention deletes only the succeeded tasks whose own retention has passed', async () => {
    const isDeleted = () =>
      task('retainOverdue')
        .describe()
        .then(
          () => false,
          ({ code }) => code === 'task_unknown',
        );
    await eventually(isDeleted, { what: 'retainOverdue is deleted', deadlineMs: DEADLINE_MS });
    const succeeded = Object.entries(expected['all tasks'] as Readonly<Record<string, Line>>).filter(
      ([taskId, { state }]) => state === 'succeeded' && taskId !== ids.retainOverdue,
    );
    expect(await listTasks()).toMatchObject(Object.fromEntries(succeeded));
  });

  test('a succeeded workflow reruns from a step', async () => {
    await run('workflows', 'retry', idOf('succeededFlow'), '--from', 'each');
    expect(await result('succeededFlow')).toEqual({
      first: 'succeededFlow/first old 1',
      each: ['succeededFlow/a new 1', 'succeededFlow/b new 1'],
    });
  });

  test('nothing is left unfinished, and no other work has run', async () => {
    expect(Object.values(await listTasks()).filter(({ status }) => status === undefined)).toEqual([]);
    const work = RESUMPTIONS.flatMap(([name, , , items]) => toLedgerLines(name, items));
    expect(readLedger()).toEqual([...work, 'retainWaiting', 'succeededFlow/a', 'succeededFlow/b'].sort());
    expect(await query('history', 'verify')).toMatchObject([{ failed: 0 }]);
  });
});
