import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '@reeve/base';
import { type Reeve, ReeveError, type TaskId, type TaskSummary, ticksBetween } from '@reeve/sdk';
import { pick } from '../fleet.ts';
import { buildCron, type Planned } from './schedule-plan.ts';
import { overlapsOf, readRuns } from './schedule-witness.ts';

const PAUSE_MS_MAX = 3_000;
const BACKFILLED = 3;
/** An offset that lies before the start of the run. */
const LONG_OVER_MS = 60_000;
const PAGE = 500;

/** An operator action on a running schedule. */
type ScheduleAction = (parts: {
  readonly reeve: Reeve;
  readonly planned: Planned;
  readonly random: Random;
}) => Promise<unknown>;

const deeds: Readonly<Record<string, ScheduleAction>> = {
  run: ({ reeve, planned }) => reeve.schedules.run(planned.name),
  // The range is always the same, so repeats must submit nothing new.
  backfill: ({ reeve, planned: { name, everyS, request } }) => {
    const until = new Date(request.from as string).getTime() - LONG_OVER_MS;
    return reeve.schedules.backfill(name, { from: until - BACKFILLED * everyS * 1_000, until });
  },
  pause: async ({ reeve, planned, random }) => {
    await reeve.schedules.pause(planned.name);
    await sleep(random() * PAUSE_MS_MAX);
    await reeve.schedules.resume(planned.name, random() < 0.5 ? {} : { missed: 'submit' });
  },
  change: ({ reeve, planned: { name, everyS, kind, request }, random }) => {
    const task = { ...request.task, priority: Math.floor(random() * 9) };
    const cron = kind === 'restless' ? buildCron(everyS, random) : (request.cron as string);
    return reeve.schedules.put(name, { ...request, cron, task });
  },
};

/** Runs, backfills, pauses and edits schedules until the time is up. Returns the count of each action. */
export async function changeSchedules(
  reeve: Reeve,
  { plan, random, untilMs }: { readonly plan: readonly Planned[]; readonly random: Random; readonly untilMs: number },
): Promise<Readonly<Record<string, number>>> {
  const done: Record<string, number> = {};
  while (Date.now() < untilMs) {
    const what = pick(Object.keys(deeds), random);
    // This sleep sets the rate of the changes.
    await sleep(random() * 500);
    const outcome = await deeds[what]?.({ reeve, planned: pick(plan, random), random }).then(
      () => what,
      toExpectedCode,
    );
    done[outcome ?? what] = (done[outcome ?? what] ?? 0) + 1;
  }
  return done;
}

/** A schedule that changes constantly may reject a change. Any other error is a failure. */
function toExpectedCode(error: unknown): string {
  if (error instanceof ReeveError && error.code === 'refused') return 'refused';
  throw error;
}

/** Lists all tasks that schedules submitted. */
export async function scheduledTasks(reeve: Reeve): Promise<readonly TaskSummary[]> {
  const tasks: TaskSummary[] = [];
  let before: TaskId | undefined;
  do {
    const page = await reeve.list({ limit: PAGE, ...(before !== undefined && { before }) });
    tasks.push(...page.tasks.filter(({ spec }) => spec?.schedule !== undefined));
    before = page.next;
  } while (before !== undefined);
  return tasks;
}

/** Computes the expected number of ticks from the rule alone. */
export function ticksOf({ cron, request: { from = 0, until = 0 } }: Planned): number {
  return ticksBetween({ cron, from, until }).length;
}

/** Returns the number of ticks that a schedule has recorded. */
export async function counted(reeve: Reeve, { name }: Planned): Promise<number> {
  const { submitted, missed, overlap, tooLate, paused } = (await reeve.schedules.get(name)).counts;
  return submitted + missed + overlap + tooLate + paused;
}

/** Returns the ticks that have more than one task. */
export function madeTwice(tasks: readonly TaskSummary[]): readonly string[] {
  const seen = new Set<string>();
  return tasks.flatMap(({ taskId, spec }) => {
    const { name, at, reason } = spec?.schedule ?? {};
    if (reason === 'run') return [];
    const tick = `${name} ${at} ${reason}`;
    if (seen.has(tick)) return [`${tick}: ${taskId} is another task for it`];
    seen.add(tick);
    return [];
  });
}

/** Returns the forbidden overlaps between tasks of one schedule, according to the tasks' own logs. */
export function ranTogether(
  plan: readonly Planned[],
  { directory, tasks }: { readonly directory: string; readonly tasks: readonly TaskSummary[] },
): readonly string[] {
  const runs = readRuns(directory);
  const apart = plan.filter(({ request }) => request.overlap !== 'allow');
  const known = new Map(tasks.map((task) => [task.taskId as string, task]));
  const fateOf = (taskId: string) => JSON.stringify(known.get(taskId));
  return apart.flatMap(({ name }) => overlapsOf(runs.get(name) ?? [], fateOf));
}
