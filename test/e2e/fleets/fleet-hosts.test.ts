import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { eventually, temporaryDirectory } from '@reeve/testkit';
import { readLedgers } from '../ledger.ts';
import { FleetStage, goodRelease, QUICK, releaseOf } from './fleet-stage.ts';

const TEST_MS = 120_000;
const base = { handlers: 'handlers.mjs', release: goodRelease(1), roll: QUICK };
let stage: FleetStage;
/** Its sessions outlast a test, so a task is reassigned only if its worker's session is closed. */
let longSessions: FleetStage;

beforeAll(async () => {
  stage = await FleetStage.open(['h1', 'h2', 'h3']);
  const sessionMs = 2 * TEST_MS;
  longSessions = await FleetStage.open(['h1'], [`minSessionTimeout=${sessionMs}`, `maxSessionTimeout=${sessionMs}`]);
}, TEST_MS);

test(
  'workers outlive their agent, and the next agent adopts them, including one that is stopping',
  async () => {
    const fleet = { ...base, fleet: 'orphans', count: 2, hosts: { host: ['h1'] }, queues: 'orphans', slots: 1 };
    await stage.deploy(fleet);
    const directory = temporaryDirectory();
    const gate = join(temporaryDirectory(), 'gate');
    const request = { handler: 'work', payload: { directory, ms: 0, gate }, queue: 'orphans' };
    const tasks = await stage.reeve.submitAll([request, request]);
    const hasStarted = () =>
      [...readLedgers(directory).values()].filter(({ starts }) => starts.length > 0).length === 2;
    await eventually(hasStarted, { what: 'both are busy' });
    const before = await stage.workers('orphans');
    await stage.run('fleet', 'scale', 'orphans', '1');
    await stage.until('orphans', 'one is ending', (workers) => workers.some(({ phase }) => phase === 'stopping'));
    await stage.killAgent('h1');
    await stage.agent('h1');
    const after = await stage.until('orphans', 'they are known again', (workers) => workers.length === 2);
    expect(after.map(({ pid }) => pid)).toEqual(before.map(({ pid }) => pid));
    writeFileSync(gate, '');
    const statuses = await Promise.all(tasks.map((task) => task.finished()));
    expect(statuses).toMatchObject([
      { outcome: 'succeeded', attempts: 1 },
      { outcome: 'succeeded', attempts: 1 },
    ]);
    const left = await stage.until('orphans', 'one has ended', (workers) => workers.length === 1);
    expect(left).toMatchObject([{ exits: 0 }]);
  },
  TEST_MS,
);

test(
  "a frozen agent loses no workers, and a lost machine's workers are replaced elsewhere",
  async () => {
    const fleet = { ...base, fleet: 'away', count: 2, hosts: { host: ['h2', 'h3'] } };
    await stage.deploy(fleet);
    const agent = stage.agentOf('h2');
    const idsOf = async () =>
      (await stage.reeve.workers())
        .filter(({ record }) => record?.fleet === 'away')
        .map(({ workerId }) => workerId)
        .toSorted();
    const before = await idsOf();
    agent.kill('SIGSTOP');
    const isAway = async () => (await stage.store.hosts()).some(({ host, agent }) => host === 'h2' && !agent);
    await eventually(isAway, { what: 'the agent counts as away', deadlineMs: 20_000 });
    expect(await idsOf()).toEqual(before);
    agent.kill('SIGCONT');
    await stage.until('away', 'the agent is back', (workers) => workers.length === 2);
    expect(await idsOf()).toEqual(before);
    await stage.lose('h2');
    const isElsewhere = (workers: readonly { host: string; phase: string }[]) =>
      workers.filter(({ host, phase }) => host === 'h3' && phase === 'healthy').length === 2;
    await stage.until('away', 'both run on the other one', isElsewhere);
    await stage.agent('h2');
  },
  TEST_MS,
);

test(
  'an agent that stops its workers on exit leaves none, and their tasks are reassigned at once',
  async () => {
    await longSessions.agent('h4', '--stop-workers', '500ms');
    const fleet = { ...base, fleet: 'leaving', count: 2, hosts: { host: ['h1', 'h4'] }, queues: 'leaving', slots: 2 };
    await longSessions.deploy(fleet);
    const directory = temporaryDirectory();
    const request = { handler: 'work', payload: { directory, ms: 3_000 }, queue: 'leaving' };
    const tasks = await longSessions.reeve.submitAll([request, request, request]);
    const starts = () => [...readLedgers(directory).values()].reduce((sum, task) => sum + task.starts.length, 0);
    await eventually(() => starts() === 3, { what: 'all run' });
    const pids = (await longSessions.workers('leaving'))
      .filter(({ host }) => host === 'h4')
      .map(({ pid }) => pid as number);
    expect(pids).toHaveLength(1);
    longSessions.agentOf('h4').kill('SIGTERM');
    expect(await longSessions.agentOf('h4').exited).toMatchObject({ code: 0 });
    expect(() => process.kill(pids[0] as number, 0)).toThrow('ESRCH');
    const statuses = await Promise.all(tasks.map((task) => task.finished()));
    expect(statuses.filter(({ outcome }) => outcome !== 'succeeded')).toEqual([]);
    expect(statuses.flatMap(({ history = [] }) => history).filter(({ code }) => code !== 'worker_stopped')).toEqual([]);
  },
  TEST_MS,
);

test.each<[string, string, object]>([
  ['are finished', '1h', { outcome: 'succeeded', attempts: 1 }],
  ['are stopped at the configured limit', '3s', { outcome: 'lost', error: { code: 'worker_stopped' } }],
])(
  'at-most-once tasks %s when an agent stops its workers',
  async (_, limit, end) => {
    const host = `h-${limit}`;
    await stage.agent(host, '--stop-workers', '100ms', '--finish-once', limit);
    const fleet = { ...base, fleet: `once-${limit}`, commands: true, hosts: { host: [host] }, queues: host };
    await stage.deploy(fleet);
    const directory = temporaryDirectory();
    const line = `touch ${directory}/runs; until [ -e ${directory}/release ]; do sleep 0.1; done`;
    const task = await stage.reeve.submitCommand(['/bin/sh', '-c', line], { repeat: 'once', queue: host });
    await eventually(() => existsSync(join(directory, 'runs')), { what: 'the task starts' });
    const agent = stage.agentOf(host);
    agent.kill('SIGTERM');
    await agent.line(/agent_waits_for_once/, 30_000);
    if (limit === '1h') writeFileSync(join(directory, 'release'), '');
    expect(await task.finished()).toMatchObject(end);
    expect(await agent.exited).toMatchObject({ code: 0 });
  },
  TEST_MS,
);

test(
  'of two agents with the same name, only the first runs workers until it exits',
  async () => {
    const fleet = { ...base, fleet: 'twins', count: 2, hosts: { host: ['h3'] } };
    await stage.deploy(fleet);
    const before = await stage.workers('twins');
    const twin = stage.launchAgent('h3', { machine: 'another' });
    await twin.line(/agent_not_registered/, 30_000);
    expect(twin.stderr).toMatch(/name_taken/);
    expect(twin.stderr).not.toMatch(/fleet_worker_started/);
    expect(await stage.workers('twins')).toEqual(before);
    const same = await stage.run('agent', '--host', 'h9', '--data-dir', stage.directoryOf('h3'));
    expect(same).toMatchObject({
      exit: { code: 5 },
      stderr: expect.stringMatching(/\bpid \d+/),
    });
    await stage.lose('h3');
    await twin.line(/"agent_registered"/, 40_000);
    await stage.until('twins', 'it runs them now', (workers) => workers.every(({ phase }) => phase === 'healthy'));
  },
  TEST_MS,
);

/** A handler that logs its pid while it runs, and takes `stopMs` to stop when aborted. */
const LOGGING_HANDLER = `
import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
export async function noting({ file, ms, stopMs }, { signal }) {
  const note = () => appendFileSync(file, process.pid + ' ' + Date.now() + '\\n');
  note();
  const beat = setInterval(note, 20);
  await sleep(ms, undefined, { signal }).catch(() => sleep(stopMs));
  clearInterval(beat);
}`;

/** Returns the time range of each attempt, in order. */
function readAttemptRanges(file: string): readonly { readonly from: number; readonly to: number }[] {
  const lives = new Map<string, { readonly from: number; readonly to: number }>();
  for (const [, pid = '', at] of readFileSync(file, 'utf8').matchAll(/^(\d+) (\d+)$/gm)) {
    lives.set(pid, { from: lives.get(pid)?.from ?? Number(at), to: Number(at) });
  }
  return [...lives.values()];
}

test.each([
  ['stop when they are aborted', 0],
  ['do not', 2 * TEST_MS],
])(
  "a killed worker's tasks are reassigned at once, without overlap, when they %s",
  async (_, stopMs) => {
    const fleet = { fleet: 'killed', handlers: 'handlers.mjs', slots: 5, count: 2, queues: 'killed', roll: QUICK };
    await longSessions.deploy({
      ...fleet,
      hosts: { host: ['h1'] },
      release: releaseOf({ version: 1, code: LOGGING_HANDLER }),
    });
    const directory = temporaryDirectory();
    const submit = (files: readonly string[], ms: number) =>
      longSessions.reeve.submitAll(
        files.map((file) => ({ handler: 'noting', payload: { file, ms, stopMs }, queue: 'killed' })),
      );
    // After this, every slot has an idle runner process.
    const warm = Array.from({ length: 10 }, (_, n) => join(directory, `warm-${n}`));
    await Promise.all((await submit(warm, 1_500)).map((task) => task.finished()));
    const files = Array.from({ length: 5 }, (_, n) => join(directory, `${n}`));
    const tasks = await submit(files, 3_000);
    await eventually(() => files.every((file) => readAttemptRanges(file).length === 1), { what: 'all run' });
    const [busiest] = (await longSessions.reeve.workers())
      .filter(({ record }) => record?.fleet === 'killed')
      .toSorted((a, b) => b.assigned - a.assigned);
    process.kill(busiest?.record?.pid as number, 'SIGKILL');

    const statuses = await Promise.all(tasks.map((task) => task.finished()));
    expect(statuses.filter(({ outcome }) => outcome !== 'succeeded')).toEqual([]);
    const moved = files.map(readAttemptRanges).filter(({ length }) => length === 2);
    expect(moved.filter(([first, second]) => (second?.from ?? 0) <= (first?.to ?? 0))).toEqual([]);
    expect(moved).not.toEqual([]);
  },
  TEST_MS,
);
