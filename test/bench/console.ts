import { setTimeout as sleep } from 'node:timers/promises';
import type { Overview, TaskGroups, TaskPage } from '@reeve/console/answers';
import { connect, type TaskRequest } from '@reeve/sdk';
import { eventually } from '@reeve/testkit';
import { Fleet, type ServedConsole } from './fleet.ts';
import { median } from './median.ts';

/** The requests that the pages make, plus filters that scan every task. */
const PATHS = [
  '/overview',
  '/failures',
  '/tasks',
  '/tasks?state=cancelled',
  '/tasks?phase=delayed',
  '/tasks/counts',
  '/tasks/groups?by=state',
  '/tasks/groups?by=state&handler=resize&state=failed',
  '/tasks/groups?by=handler,cause,worker',
  '/tasks/groups?by=worker,handler,command&state=running',
  '/tasks/groups?by=host&state=failed&state=lost&finishedSince=24h',
  '/queues',
  '/workflows',
  '/statistics?range=1h&by=handler',
  '/statistics?range=30d&by=queue',
  '/queues/later/tenants',
  '/workers',
];
/** Search results are cached, so each round uses a different text. The last texts occur in every payload. */
const SEARCHES = {
  '/tasks?tag.customer=': ['c41', 'c42', 'c43', 'c44', 'c45'],
  '/tasks?text=': ['page-4711', 'page-4712', 'page-4713', 'page-4714', 'page-4715'],
  '/tasks/groups?by=state&text=': ['page', 'text', 'age-', 'xxx', 'ext'],
};
const CUSTOMERS = 5_000;
/** One in this many tasks goes to a queue that has no worker. */
const UNSERVED = 5;
const ROUNDS = 5;
/** The overview is recomputed after this interval. */
const PAUSE_MS = 300;
const LOOK_MS = 1_000;
const FROZEN_MS = 30_000;
/** Enough tasks to touch every bucket. */
const UNSEEN = 2_000;
const DEADLINE_MS = 1_800_000;

type Say = (line: string) => void;

/** Measures a console that runs while `count` tasks are processed, and one that starts afterwards. */
export async function benchConsole(count: number, say: Say): Promise<void> {
  const fleet = await Fleet.start({ masters: 1, slots: 100, worker: 'shared', retainMax: count });
  try {
    await fleet.addWorker();
    const following = await fleet.addConsole();
    await Promise.all([submitMixed(fleet.connect, count), knowsAll(following, count)]);
    say(`${count} tasks followed while they came and ended: up to ${following.process.peakMb.toFixed(0)} MiB`);
    await following.process.stop();
    const startedAt = performance.now();
    const served = await fleet.addConsole();
    await knowsAll(served, count);
    say(`read by another console in ${secondsSince(startedAt)} s: up to ${served.process.peakMb.toFixed(0)} MiB`);
    for (const path of PATHS) say(`${path}: ${await timesOf(served, new Array<string>(ROUNDS).fill(path))}`);
    for (const [path, values] of Object.entries(SEARCHES)) {
      const paths = values.map((value) => `${path}${value}`);
      say(`${path}…: ${await timesOf(served, paths)}`);
    }
    await freezeCoordinator(fleet, served, say);
    await freezeConsole(fleet, served, say);
    say(`in all: up to ${served.process.peakMb.toFixed(0)} MiB`);
  } finally {
    await fleet.stop();
  }
}

/** Of every ten tasks, seven succeed, one fails and two wait. */
async function submitMixed(address: string, count: number): Promise<void> {
  const reeve = await connect({ connect: address });
  const requestOf = (_: unknown, n: number): TaskRequest => ({
    handler: n % 2 === 0 ? 'resize' : 'noop',
    queue: n % UNSERVED === UNSERVED - 1 ? 'later' : 'default',
    payload: { n, text: `page-${n} ${'x'.repeat(60)}` },
    tags: { customer: `c${n % CUSTOMERS}` },
  });
  for await (const handles of reeve.submitMany(Array.from({ length: count }, requestOf))) void handles;
  await reeve.close();
}

/** Polls the overview until every runnable task has finished. */
async function knowsAll(served: ServedConsole, count: number): Promise<void> {
  const waiting = Math.floor(count / UNSERVED);
  for (const deadline = performance.now() + DEADLINE_MS; performance.now() < deadline; await sleep(LOOK_MS)) {
    const { tasks, reading } = await ask<Overview>(served, '/overview');
    if (reading === undefined && tasks.waiting === waiting && tasks.succeeded + tasks.failed === count - waiting)
      return;
  }
  throw new RangeError(`the console does not know ${count} tasks after ${DEADLINE_MS / 60_000} minutes`);
}

async function timesOf(served: ServedConsole, paths: readonly string[]): Promise<string> {
  const times: number[] = [];
  for (const path of paths) {
    await sleep(PAUSE_MS);
    const askedAt = performance.now();
    await ask(served, path);
    times.push(performance.now() - askedAt);
  }
  return `${median(times).toFixed(0)} ms, at most ${Math.max(...times).toFixed(0)}`;
}

/** Freezes the coordinator for longer than the session timeout, so the console must set its watch again. */
async function freezeCoordinator(fleet: Fleet, served: ServedConsole, say: Say): Promise<void> {
  await fleet.coordinator.frozen(async () => {
    for (const end = performance.now() + FROZEN_MS; performance.now() < end; await sleep(LOOK_MS)) {
      await ask(served, '/overview');
      if ((await ask<TaskPage>(served, '/tasks')).tasks.length === 0) throw new RangeError('the list is empty');
    }
  });
  const backAt = performance.now();
  const reeve = await connect({ connect: fleet.connect });
  const { taskId } = await reeve.submit('noop', null, { queue: 'afterwards' }).finally(() => reeve.close());
  const isRight = async () =>
    (await ask<Overview>(served, '/overview')).away === undefined &&
    (await ask<TaskPage>(served, '/tasks?limit=1&queue=afterwards')).tasks[0]?.taskId === taskId;
  await eventually(isRight, { what: 'the console is right again', deadlineMs: DEADLINE_MS });
  say(
    `the coordinator frozen for ${FROZEN_MS / 1_000} s: a new task is shown ${secondsSince(backAt)} s after it is back`,
  );
  const isCompared = async () => (await ask<TaskPage>(served, '/tasks?limit=1')).reading === undefined;
  await eventually(isCompared, { what: 'all tasks are compared', deadlineMs: DEADLINE_MS });
  say(`all others are compared after ${secondsSince(backAt)} s`);
}

/** The worst case for a console: it must list all tasks again. */
async function freezeConsole(fleet: Fleet, served: ServedConsole, say: Say): Promise<void> {
  await served.process.frozen(async () => {
    await sleep(FROZEN_MS);
    const reeve = await connect({ connect: fleet.connect });
    const requests = Array.from({ length: UNSEEN }, () => ({ handler: 'noop', queue: 'unseen' }));
    for await (const handles of reeve.submitMany(requests)) void handles;
    await reeve.close();
  });
  const backAt = performance.now();
  const isRight = async () => {
    const { tasks, reading } = await ask<TaskGroups>(served, '/tasks/groups?queue=unseen');
    return tasks === UNSEEN && reading === undefined;
  };
  await eventually(isRight, { what: 'the console shows what it has missed', deadlineMs: DEADLINE_MS });
  say(`the console frozen while ${UNSEEN} tasks come: all are shown ${secondsSince(backAt)} s after it is back`);
}

async function ask<T>({ origin, key }: ServedConsole, path: string): Promise<T> {
  const answer = await fetch(`${origin}/api/v1${path}`, { headers: { authorization: `Bearer ${key}` } });
  if (!answer.ok) throw new RangeError(`${path}: ${answer.status} ${await answer.text()}`);
  return (await answer.json()) as T;
}

function secondsSince(moment: number): string {
  return ((performance.now() - moment) / 1_000).toFixed(1);
}
