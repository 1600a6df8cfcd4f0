import { setTimeout as sleep } from 'node:timers/promises';
import { connect as openSession } from '@reeve/client';
import { connect, type ScheduleRequest } from '@reeve/sdk';
import { Layout } from '@reeve/tasks';
import { eventually } from '@reeve/testkit';
import { countIn } from './child-counts.ts';
import { Fleet } from './fleet.ts';
import { latency } from './load/latency.ts';

const SIZE = { masters: 1, slots: 2 };
const LOOK_MS = 25;
const DEADLINE_MS = 600_000;
/** The share of schedules applied first to estimate the total time, and the safety margin on that estimate. */
const PROBE_SHARE = 0.1;
const FILL_MARGIN = 1.5;
const IDLE_MS = 10_000;
/** Time for cleanup from the previous phase to finish. */
const REST_MS = 3_000;
/** The lead time before the schedules are due, so that other tasks run before, during and after the burst. */
const BEFORE_MS = 5_000;
/** A light load that shows whether other tasks keep running. It does not measure spare capacity. */
const OTHERS = { perSecond: 5, seconds: 20 };
/** No worker serves this queue, so its tasks stay waiting. */
const QUEUE = 'nightly';

type Say = (line: string) => void;

/** The number of idle schedules, and the number that are due at the same time. */
export interface ScheduleSizes {
  readonly idle: number;
  readonly due: number;
}

/** Measures the primary's cost of idle schedules, and how fast it submits a burst of due ones. */
export async function benchSchedules({ idle, due }: ScheduleSizes, say: Say): Promise<void> {
  if (idle > 0) await idleSchedules(idle, say);
  if (due > 0) await oneMidnight(due, say);
}

async function idleSchedules(count: number, say: Say): Promise<void> {
  const fleet = await Fleet.start(SIZE);
  try {
    const without = await primaryShare(fleet);
    const tookMs = await fill(fleet, { from: 0, count }, (n) => ({ cron: `${n % 60} ${n % 24} 1 1 *` }));
    const withThem = await primaryShare(fleet);
    say(`${count} schedules applied and taken up in ${seconds(tookMs)}`);
    say(`while none is due, the primary takes ${percent(withThem)} of a core; ${percent(without)} without them`);
    const { afterMs, cpuS } = await takeOver(fleet);
    say(
      `a new primary submits what is due ${seconds(afterMs)} after it was elected, with ${cpuS.toFixed(2)} s of a core`,
    );
  } finally {
    await fleet.stop();
  }
}

/** Returns the share of one core that an idle primary uses. */
async function primaryShare({ processes }: Fleet): Promise<number> {
  await sleep(REST_MS);
  const primary = processes.find(({ name }) => name === 'master');
  const [before, startedMs] = [primary?.cpuS ?? 0, performance.now()];
  await sleep(IDLE_MS);
  return ((primary?.cpuS ?? 0) - before) / ((performance.now() - startedMs) / 1000);
}

/** Measures the time from a primary's election to the first task of an overdue schedule. */
async function takeOver(fleet: Fleet): Promise<{ readonly afterMs: number; readonly cpuS: number }> {
  const session = await openSession({ servers: fleet.connect });
  const reeve = await connect({ connect: fleet.connect });
  await reeve.schedules.put('beat', { everyMs: 1_000, overlap: 'allow', task: { handler: 'noop', queue: QUEUE } });
  const beats = async () => (await reeve.schedules.get('beat')).counts.submitted > 0;
  await eventually(beats, { what: 'the primary loads the schedule', deadlineMs: DEADLINE_MS });
  await fleet.processes.find(({ name }) => name === 'master')?.stop();
  const { next } = await reeve.schedules.get('beat');
  const before = await countIn(session, new Layout().tasks);
  await eventually(() => Date.now() > (next[1] ?? 0), { what: 'the tick is due' });
  const primary = await fleet.addMaster('primary');
  const [electedMs, usedS] = [performance.now(), primary.cpuS];
  await untilCount(() => countIn(session, new Layout().tasks), before + 1);
  const taken = { afterMs: performance.now() - electedMs, cpuS: primary.cpuS - usedS };
  await Promise.all([session.close(), reeve.close()]);
  return taken;
}

async function oneMidnight(count: number, say: Say): Promise<void> {
  const fleet = await Fleet.start(SIZE);
  try {
    await fleet.addWorker();
    await latency(fleet, { perSecond: OTHERS.perSecond, seconds: 2 });
    const alone = await latency(fleet, { ...OTHERS, seconds: 5 });
    const probes = Math.ceil(count * PROBE_SHARE);
    const probeMs = await fill(fleet, { from: 0, count: probes }, () => ({ cron: '0 0 1 1 *' }));
    const fillMs = (FILL_MARGIN * probeMs) / PROBE_SHARE;
    const moment = new Date(Date.now() + fillMs + REST_MS + BEFORE_MS);
    const cron = `${moment.getUTCSeconds()} ${moment.getUTCMinutes()} ${moment.getUTCHours()} * * *`;
    await fill(fleet, { from: probes, count }, () => ({ cron }));
    const dueMs = Math.floor(moment.getTime() / 1000) * 1000;
    const leftMs = dueMs - BEFORE_MS - Date.now();
    if (leftMs < 0) throw new RangeError(`${count} schedules were not taken up in time: take fewer`);
    await sleep(leftMs);
    const [others, { tookMs, cpu }] = await Promise.all([latency(fleet, OTHERS), untilSubmitted(fleet, count, dueMs)]);
    say(`${count} schedules that are due at one moment are submitted within ${seconds(tookMs)}`);
    say(`µs of CPU for each, other tasks included: ${cpu}`);
    say(`other tasks, ${OTHERS.perSecond}/s, submit to result: ${quantiles(others)}; before: ${quantiles(alone)}`);
  } finally {
    await fleet.stop();
  }
}

/** Measures the time from when the schedules are due until each has submitted its task. */
async function untilSubmitted({ connect: servers, processes }: Fleet, count: number, dueMs: number) {
  const session = await openSession({ servers });
  await sleep(dueMs - Date.now());
  const before = processes.map(({ cpuS }) => cpuS);
  const { tasks, statuses } = new Layout();
  // Subtracting the finished tasks leaves out almost all of the background load.
  await untilCount(async () => (await countIn(session, tasks)) - (await countIn(session, statuses)), count);
  const tookMs = Date.now() - dueMs;
  const cpu = processes.map(({ name, cpuS }, n) => {
    const usedS = cpuS - (before[n] ?? 0);
    return `${name} ${((usedS * 1e6) / count).toFixed(0)}`;
  });
  await session.close();
  return { tookMs, cpu: cpu.join(', ') };
}

/** Applies schedules, waits until the primary has loaded them all, and returns how long that took. */
async function fill(
  fleet: Fleet,
  { from, count }: { readonly from: number; readonly count: number },
  ruleOf: (n: number) => Pick<ScheduleRequest, 'cron'>,
): Promise<number> {
  const reeve = await connect({ connect: fleet.connect, timeoutMs: DEADLINE_MS });
  const startedMs = performance.now();
  const task = { handler: 'noop', queue: QUEUE };
  const named = Array.from({ length: count }, (_, n) => [`schedule-${from + n}`, { ...ruleOf(n), task }] as const);
  await reeve.schedules.apply(Object.fromEntries(named));
  const session = await openSession({ servers: fleet.connect });
  await untilCount(() => countIn(session, `${new Layout().root}/ticks`), from + count);
  await Promise.all([reeve.close(), session.close()]);
  return performance.now() - startedMs;
}

async function untilCount(counted: () => Promise<number>, wanted: number): Promise<void> {
  const deadline = performance.now() + DEADLINE_MS;
  for (let found = await counted(); found < wanted; found = await counted()) {
    if (performance.now() > deadline) throw new RangeError(`${found} of ${wanted} in ${DEADLINE_MS} ms`);
    await sleep(LOOK_MS);
  }
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(2)} s`;
}

function percent(share: number): string {
  return `${(100 * share).toFixed(1)} %`;
}

function quantiles({ p50, p99 }: { readonly p50: number; readonly p99: number }): string {
  return `p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms`;
}
