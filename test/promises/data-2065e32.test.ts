import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { beforeAll, describe, expect, test } from '@jest/globals';
import type { TaskSummary } from '@reeve/sdk';
import { atTestEnd, eventually, startProcess, temporaryDirectory } from '@reeve/testkit';
import { isSigned, type Received } from '../e2e/console/webhook-receiver.ts';
import { reeve } from '../e2e/fleet.ts';
import { releasedDirectory } from './releases.ts';
import { type Line, parseLines, RETAIN_ALL, restore, runChecked, serve, unpack } from './stored-data.ts';

/** Ids and credentials that were generated with the data. The credentials are valid nowhere else. */
interface Facts {
  readonly tasks: Readonly<Record<string, string>>;
  readonly key: string;
  readonly revoked: string;
  readonly secret: string;
  readonly hook: string;
}

const directory = join(releasedDirectory, '2065e32');
const facts = JSON.parse(readFileSync(join(directory, 'expected/facts.json'), 'utf8')) as Facts;
const ids = facts.tasks;
const recorded: Readonly<Record<string, readonly Line[]>> = {
  ...JSON.parse(readFileSync(join(directory, 'expected/outputs.json'), 'utf8')),
  znodes: JSON.parse(gunzipSync(readFileSync(join(directory, 'expected/znodes.json.gz'))).toString()),
};
const storedTasks = recorded.tasks as unknown as readonly TaskSummary[];

/** For each recorded output: the command, and the fields that identify a line. */
const QUERIES: Readonly<Record<string, readonly [command: string, ...key: string[]]>> = {
  tasks: ['tasks list --limit 1000', 'taskId'],
  'tasks with a tag': ['tasks list --tag customer=42', 'taskId'],
  children: [`tasks list --parent ${ids.parent}`, 'taskId'],
  'attempts of a failed task': [`tasks get ${ids.failed}`, 'taskId'],
  'a task that was run again': [`tasks get ${ids.exit3}`, 'taskId'],
  'a task between retries': [`tasks get ${ids.betweenRetries}`, 'taskId'],
  'a request to cancel': [`tasks get ${ids.cancelling}`, 'taskId'],
  'a task in a batch': [`tasks get ${ids.batch1}`, 'taskId'],
  'the log of a failed task': [`tasks logs ${ids.failed}`, 'attempt'],
  'a failed workflow': [`workflows get ${ids.flowFailed}`, 'name'],
  'an unfinished workflow': [`workflows get ${ids.flowRunning}`, 'name'],
  schedules: ['schedules list', 'name'],
  'a fleet': ['fleet get stored', 'name'],
  queues: ['queues list', 'queue'],
  'a paused handler': ['handlers list', 'handler'],
  'a drained machine': ['hosts list', 'host'],
  namespaces: ['namespaces list', 'name'],
  'tasks of a second namespace': ['--namespace images tasks list', 'taskId'],
  keys: ['token list', 'name'],
  audit: ['token audit', 'call'],
  roles: ['access list', 'role', 'identity'],
  receivers: ['notify list', 'name'],
  configuration: ['config list', 'key'],
  'history of a setting': ['config history billing/limits/max', 'version'],
  'a roll-out': ['config rollout status', 'id'],
  'queue items': ['queue ls mail', 'name'],
  znodes: ['znode export /', 'path'],
};

/** Long enough for the stored 20-second sessions of the old master and worker to expire. */
const WORK_DEADLINE_MS = 90_000;
const WORKFLOW_RESULT = { each: ['A', 'Ü', '🐎'], last: 'Ü\n' };

function command(connect: string, role: string, words: readonly string[]): readonly string[] {
  return reeve(...words, '--connect', connect, '--auth', `digest:${role}:example`, '--json');
}

async function query(connect: string, line: string): Promise<readonly Line[]> {
  return parseLines(await runChecked(command(connect, 'operator', line.split(' '))));
}

/** Compares the current output with the recorded one. Added fields and added lines pass. */
async function expectRecorded(connect: string, name: string): Promise<void> {
  const [line = '', ...key] = QUERIES[name] ?? [];
  const index = (lines: readonly Line[]) =>
    Object.fromEntries(lines.map((one) => [key.map((field) => one[field]).join(' '), one]));
  // The header and trailer lines of a znode export were not recorded.
  const lines = (await query(connect, line)).filter(({ kind }) => name !== 'znodes' || kind === undefined);
  expect(index(lines)).toMatchObject(index(recorded[name] ?? []));
}

const succeeded = (result: unknown) => ({ state: 'succeeded', status: { result } });

// The znode export covers every stored byte, so the other commands run on one form of the data only.
test.each([
  ['a snapshot', () => unpack(join(directory, 'data-snapshot.tar.gz'))],
  ['a backup', () => restore(join(directory, 'backup.reeve.gz'))],
])(
  '%s written by 2065e32 opens with all znodes and tasks unchanged',
  async (_, dataDirectory) => {
    const connect = await serve(await dataDirectory());
    await expectRecorded(connect, 'znodes');
    await expectRecorded(connect, 'tasks');
  },
  90_000,
);

describe('a log written by 2065e32 (if this fails, see CONTRIBUTING.md)', () => {
  let connect = '';

  beforeAll(async () => {
    connect = await serve(await unpack(join(directory, 'data-log.tar.gz')));
  }, 90_000);

  // Only the coordinator runs here, so no task changes and no schedule fires.
  describe('is unchanged:', () => {
    test.each(Object.keys(recorded))('%s', (name) => expectRecorded(connect, name));

    test('roles, config schemas and unique keys are still enforced', async () => {
      await runChecked(reeve('tasks', 'get', `${ids.added}`, '--connect', connect), 5);
      await runChecked(command(connect, 'viewer', ['submit', 'echo']), 5);
      await runChecked(command(connect, 'viewer', ['tasks', 'get', `${ids.added}`]));
      await runChecked(command(connect, 'operator', ['config', 'set', 'billing/limits/max=0']), 5);
      expect(await query(connect, 'submit echo --unique invoice-42')).toMatchObject([
        { taskId: ids.unique, joined: true },
      ]);
    }, 60_000);
  });

  describe('with the current master, workers, agent and console', () => {
    const webhooks: Received[] = [];
    let repeated: unknown;
    let consolePort = '';

    const listTasks = async () => (await query(connect, 'tasks list --limit 5000')) as unknown as TaskSummary[];
    const countChildren = (tasks: readonly TaskSummary[], name: string) =>
      tasks.filter(({ spec }) => spec?.parent === ids[name]).length;

    /** Waits until the named tasks match, and returns all tasks. */
    function untilTasksMatch(expected: Record<string, object>): Promise<readonly TaskSummary[]> {
      const matches = async () => {
        const tasks = await listTasks();
        const named = Object.keys(expected).map((name) => [name, tasks.find(({ taskId }) => taskId === ids[name])]);
        expect(Object.fromEntries(named)).toMatchObject(expected);
        return tasks;
      };
      return eventually(matches, {
        what: 'the stored tasks complete',
        deadlineMs: WORK_DEADLINE_MS,
        intervalMs: 1_000,
      });
    }

    async function repeatStoredSubmit(): Promise<unknown> {
      const response = await fetch(`http://127.0.0.1:${consolePort}/api/v1/tasks`, {
        method: 'POST',
        headers: {
          authorization: `Bearer ${facts.key}`,
          'idempotency-key': 'stored',
          'content-type': 'application/json',
        },
        body: '{"handler":"echo","payload":"http","queue":"later"}',
      });
      return response.json();
    }

    /** The receiver's address is part of the data. If the port is taken, this throws before the console can send to it. */
    async function receiveWebhooks(): Promise<void> {
      const server = createServer(async (request, response) => {
        const body = await text(request);
        webhooks.push({ path: request.url ?? '', headers: request.headers, body, event: JSON.parse(body) });
        response.writeHead(204, { connection: 'close' }).end();
      });
      await once(server.listen(Number(new URL(facts.hook).port), '127.0.0.1'), 'listening');
      atTestEnd(() => void server.close());
    }

    beforeAll(async () => {
      const start = (role: string, ...words: string[]) =>
        startProcess(command(connect, role, [...words, '--log-level', 'error']), {
          ready: /"pid".*\n/,
          readyDeadlineMs: 60_000,
        });
      await receiveWebhooks();
      const handlers = ['--handlers', join(directory, 'handlers.mjs'), '--commands'];
      const placement = ['--queues', 'default,later,short,paused', '--label', 'zone=a', '--memory', '512M'];
      const agentData = temporaryDirectory();
      await runChecked(['tar', '-xzf', join(directory, 'agent.tar.gz'), '--strip-components=1', '-C', agentData]);
      const web = await start('operator', 'console', '--port', '0', '--notify-to', '127.0.0.1');
      consolePort = `${parseLines(web.stdout)[0]?.port}`;
      // The stored key is over a day old, so it holds only until its task has run.
      repeated = await repeatStoredSubmit();
      await start('master', 'master', ...RETAIN_ALL);
      await start('worker', 'worker', ...handlers, '--concurrency', '20', ...placement);
      await start('operator', '--namespace', 'images', 'worker', ...handlers, '--slots', '1');
      const host = ['--host', 'old-host', '--data-dir', agentData, '--listen', '127.0.0.1'];
      const agent = await start('worker', 'agent', ...host, '--stop-workers', '2s');
      // A killed agent would leave its worker running.
      atTestEnd(async () => void (await agent.stop(20_000)));
    }, 180_000);

    test('API keys and idempotency keys are remembered', async () => {
      const url = `http://127.0.0.1:${consolePort}/api/v1/tasks`;
      const bearer = (key: string) => ({ authorization: `Bearer ${key}` });
      expect((await fetch(url, { headers: bearer(facts.key) })).status).toBe(200);
      expect((await fetch(url, { headers: bearer(facts.revoked) })).status).toBe(401);
      expect(repeated).toMatchObject({ taskId: ids.overHttp });
    });

    test('unfinished tasks complete, and finished ones stay unchanged', async () => {
      const waiting = { state: 'waiting' };
      const tasks = await untilTasksMatch({
        waiting: succeeded('waiting'),
        waitingCommand: succeeded({ stdout: 'kept\n' }),
        placed: succeeded('placed'),
        moved: succeeded('moved'),
        unique: succeeded('unique'),
        replacing: succeeded('new'),
        serial1: succeeded(1),
        serial2: succeeded(2),
        overHttp: succeeded('http'),
        ...Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`batch${i + 1}`, succeeded(i + 1)])),
        saver: succeeded({ saved: { page: 41, text: 'žluťoučký' }, fenceGrew: true }),
        runningOnce: { state: 'lost' },
        cancelling: { state: 'cancelled' },
        parent: succeeded([3, 7, 10]),
        flowRunning: succeeded(WORKFLOW_RESULT),
        forFleet: succeeded('released'),
        inPausedQueue: waiting,
        ofPausedHandler: waiting,
        delayed: waiting,
        betweenRetries: waiting,
      });
      // No child or workflow step was submitted twice.
      expect(countChildren(tasks, 'parent')).toBe(3);
      expect(countChildren(tasks, 'flowRunning')).toBe(countChildren(storedTasks, 'flowDone'));
      const byId = (all: readonly TaskSummary[]) => Object.fromEntries(all.map((task) => [task.taskId, task]));
      expect(byId(tasks)).toMatchObject(byId(storedTasks.filter(({ status }) => status !== undefined)) as Line);
      const isServed = async () => (await query(connect, '--namespace images tasks list'))[0]?.state === 'succeeded';
      await eventually(isServed, { what: 'the second namespace is served', deadlineMs: 60_000, intervalMs: 1_000 });
    }, 180_000);

    test('paused, delayed and failed tasks can be resumed, started and retried', async () => {
      await query(connect, 'queues resume paused');
      await query(connect, 'handlers resume held');
      await query(connect, `tasks start ${ids.delayed} ${ids.betweenRetries}`);
      await query(connect, `tasks retry ${ids.failedThenMended}`);
      // The primary resumes the failed step, which needs the rights that an upgrade applies.
      await query(connect, 'access apply');
      await query(connect, `workflows retry ${ids.flowFailed} --keep`);
      const tasks = await untilTasksMatch({
        inPausedQueue: succeeded('paused'),
        ofPausedHandler: succeeded('held'),
        delayed: succeeded('delayed'),
        betweenRetries: succeeded({ attempt: 2 }),
        failedThenMended: succeeded({ attempt: 1 }),
        flowFailed: succeeded(WORKFLOW_RESULT),
      });
      // The steps that had succeeded did not run again.
      const steps = tasks.filter(({ spec }) => spec?.parent === ids.flowFailed).map(({ spec }) => spec?.work);
      expect(steps.filter((work) => work?.kind === 'handler' && work.handler === 'upper')).toHaveLength(3);
    }, 120_000);

    test('stored schedules run', async () => {
      expect(await query(connect, 'schedules run flows --wait')).toMatchObject([
        { status: { result: WORKFLOW_RESULT } },
      ]);
      // On a machine whose clock is behind the data, the next run is still far away.
      if (storedTasks.some(({ status }) => (status?.finishedAt ?? 0) > Date.now())) return;
      const stored = new Set(storedTasks.map(({ taskId }) => taskId));
      const hasFired = async () =>
        (await listTasks()).some(
          ({ taskId, status }) => !stored.has(taskId) && status?.outcome === 'succeeded' && status.result === 'tick',
        );
      await eventually(hasFired, { what: 'a due schedule fires', deadlineMs: WORK_DEADLINE_MS, intervalMs: 1_000 });
    }, 120_000);

    test('pending webhooks are delivered, signed with the stored secret', async () => {
      const isDelivered = (name: string) =>
        webhooks.some(
          (one) =>
            one.event.data.taskId === ids[name] && one.event.type === 'task.succeeded' && isSigned(one, facts.secret),
        );
      await eventually(() => ['notified', 'toNotify'].every(isDelivered), {
        what: 'both webhooks arrive',
        deadlineMs: WORK_DEADLINE_MS,
      });
    }, 120_000);
  });
});
