import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** One attempt of a scheduled task, from its first to its last log line. */
export interface Run {
  readonly schedule: string;
  readonly taskId: string;
  readonly fence: number;
  readonly fromMs: number;
  readonly toMs: number;
}

type Note = Pick<Run, 'schedule' | 'taskId' | 'fence'> & { readonly now: number };

/** Reads the logs of `schedule-handlers.mjs`, grouped by schedule and ordered by start time. */
export function readRuns(directory: string): ReadonlyMap<string, readonly Run[]> {
  const runs = new Map<string, Run>();
  for (const file of readdirSync(directory).filter((name) => name.endsWith('.ticks'))) {
    // Drops a last line that a kill left incomplete.
    const lines = readFileSync(join(directory, file), 'utf8').split('\n').slice(0, -1);
    for (const { now, fence, schedule, taskId } of lines.map((line): Note => JSON.parse(line))) {
      // Assignments from one transaction share a fencing token.
      const attempt = `${taskId} ${fence}`;
      const { fromMs = now, toMs = now } = runs.get(attempt) ?? {};
      runs.set(attempt, { schedule, taskId, fence, fromMs: Math.min(fromMs, now), toMs: Math.max(toMs, now) });
    }
  }
  const bySchedule = new Map<string, Run[]>();
  for (const run of [...runs.values()].toSorted((a, b) => a.fromMs - b.fromMs)) {
    const known = bySchedule.get(run.schedule);
    if (known === undefined) bySchedule.set(run.schedule, [run]);
    else known.push(run);
  }
  return bySchedule;
}

/** Returns each run that started while an earlier run was still going. */
export function overlapsOf(runs: readonly Run[], fateOf: (taskId: string) => string): readonly string[] {
  const faults: string[] = [];
  let last: Run | undefined;
  for (const run of runs) {
    if (last !== undefined && run.fromMs < last.toMs) {
      const fates = [run, last].map(({ taskId }) => fateOf(taskId)).join('; ');
      faults.push(`${describe(run)} began during ${describe(last)}: ${fates}`);
    }
    if (last === undefined || run.toMs > last.toMs) last = run;
  }
  return faults;
}

function describe({ schedule, taskId, fence, fromMs, toMs }: Run): string {
  return `${schedule}: ${taskId} (fence ${fence}, ${new Date(fromMs).toISOString()} + ${toMs - fromMs} ms)`;
}
