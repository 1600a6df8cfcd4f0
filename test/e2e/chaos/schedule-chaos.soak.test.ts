import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from '@jest/globals';
import { connect, type Reeve } from '@reeve/sdk';
import {
  atTestEnd,
  type Engine,
  eventually,
  seededRandom,
  startReeveCoordinator,
  TEST_SEED,
  temporaryDirectory,
} from '@reeve/testkit';
import { Member } from '../fleet.ts';
import { type Backend, injectClusterFaults, onEngine } from './chaos.ts';
import { changeSchedules, counted, madeTwice, ranTogether, scheduledTasks, ticksOf } from './schedule-chaos.ts';
import { type Planned, planSchedules } from './schedule-plan.ts';

const CHAOS_MS = Number(process.env.SCHEDULE_CHAOS_SECONDS ?? 20) * 1_000;
const SCHEDULES = 200;
const SESSION_TIMEOUT_MS = 2_000;
/** The time to create all schedules before their first ticks are due. */
const PREPARATION_MS = 10_000;
const DEADLINE_MS = 240_000;
const handlers = fileURLToPath(new URL('../fixtures/schedule-handlers.mjs', import.meta.url));

function fleetOf(address: string): readonly Member[] {
  const common = ['--connect', address, '--session-timeout', `${SESSION_TIMEOUT_MS}ms`];
  const worker = [...common, '--handlers', handlers, '--slots', '6'];
  return [
    ...[1, 2, 3].map((n) => new Member('master', `master-${n}`, common)),
    ...[1, 2, 3].map((n) => new Member('worker', `worker-${n}`, worker)),
  ];
}

/** A coordinator that is killed, restarted and paused. */
function backendOn(engine: Engine): Backend {
  const backend = onEngine(engine);
  const freeze: Backend['deeds'][number] = async ({ random, sessionTimeoutMs }) => {
    const pauseMs = random() * 2 * sessionTimeoutMs;
    engine.pause();
    await sleep(pauseMs);
    engine.resume();
    return `paused ${engine.name} for ${Math.round(pauseMs)} ms`;
  };
  return { ...backend, deeds: [...backend.deeds, freeze] };
}

async function miscounted(reeve: Reeve, plan: readonly Planned[]): Promise<readonly string[]> {
  const steady = plan.filter(({ kind }) => kind === 'steady');
  const found = await Promise.all(
    steady.map(async (planned) => ({ planned, counts: await counted(reeve, planned), ticks: ticksOf(planned) })),
  );
  return found.flatMap(({ planned: { name, cron }, counts, ticks }) =>
    counts === ticks ? [] : [`${name} (${cron}): ${counts} counted of ${ticks}`],
  );
}

describe('schedules under random faults', () => {
  test(
    'each tick submits at most one task and is counted once, and tasks overlap only if their schedule allows it',
    async () => {
      const engine = await startReeveCoordinator({ tickMs: SESSION_TIMEOUT_MS / 4 });
      const directory = temporaryDirectory();
      const members = fleetOf(engine.address);
      for (const member of members) {
        member.start();
        atTestEnd(() => member.stop());
      }
      await Promise.all(members.map((member) => member.ready()));
      const reeve = await connect({ connect: engine.address, timeoutMs: DEADLINE_MS });
      atTestEnd(() => reeve.close());
      const from = Math.ceil((Date.now() + PREPARATION_MS) / 1_000) * 1_000;
      const until = from + CHAOS_MS;
      const plan = planSchedules(SCHEDULES, { directory, from, until }, seededRandom(TEST_SEED));
      await reeve.schedules.apply(Object.fromEntries(plan.map(({ name, request }) => [name, request])));
      expect(Date.now()).toBeLessThan(from);
      await sleep(from - Date.now());
      const changing = changeSchedules(reeve, { plan, random: seededRandom(TEST_SEED + 1), untilMs: until });
      const chaos = { backend: backendOn(engine), members, random: seededRandom(TEST_SEED + 2), durationMs: CHAOS_MS };
      const done = await injectClusterFaults({ ...chaos, sessionTimeoutMs: SESSION_TIMEOUT_MS });
      const meddled = await changing;
      let faults: readonly string[] = [];
      const areCounted = async () => {
        faults = await miscounted(reeve, plan);
        return faults.length === 0;
      };
      await eventually(areCounted, { what: 'every tick is counted', deadlineMs: DEADLINE_MS }).catch(() => undefined);
      expect(faults).toEqual([]);
      const areFinished = async () => {
        const unfinished = [reeve.list({ limit: 1, state: 'waiting' }), reeve.list({ limit: 1, state: 'running' })];
        return (await Promise.all(unfinished)).every(({ tasks }) => tasks.length === 0);
      };
      await eventually(areFinished, { what: 'all tasks have finished', deadlineMs: DEADLINE_MS });
      const tasks = await scheduledTasks(reeve);
      console.info(
        [`${tasks.length} tasks, ${done.length} deeds, changes: ${JSON.stringify(meddled)}`, ...done].join('\n  '),
      );
      expect(madeTwice(tasks)).toEqual([]);
      expect(ranTogether(plan, { directory, tasks })).toEqual([]);
    },
    CHAOS_MS + PREPARATION_MS + 3 * DEADLINE_MS,
  );
});
