import type { ScheduleReport } from '@reeve/sdk';
import { toRerunOptions } from '@reeve/sdk-core/options/task-options';

/** Converts a stored schedule to the request that defines it. */
export function toScheduleRequest(schedule: ScheduleReport) {
  const { cron, everyMs, phaseMs, timeZone, spreadMs, from, until, except, times, overlap, missed, lateMs } = schedule;
  const toText = (at: number | undefined) => (at === undefined ? undefined : new Date(at).toISOString());
  return {
    ...(everyMs > 0 ? { everyMs, phaseMs: phaseMs || undefined } : { cron }),
    timeZone,
    spreadMs: spreadMs || undefined,
    from: toText(from),
    until: toText(until),
    except,
    times,
    overlap,
    missed,
    lateMs,
    pauseAfterFailures: schedule.pauseAfterFailures,
    task: toTaskRequest(schedule.task),
  };
}

/** The options that a spec lists as `explicit`, with the values that override the defaults of a handler. */
const OVERRIDES: Readonly<Record<string, object>> = {
  queue: { queue: 'default' },
  priority: { priority: 0 },
  repeat: { repeat: 'repeatable' },
  cost: { cost: {} },
  on: { on: {} },
  needs: { needs: {} },
  tags: { tags: {} },
  retainMs: { retain: {} },
  eachHost: { eachHost: false },
};

/** Unlike a rerun, a schedule keeps its webhook and its deduplication key. */
function toTaskRequest(task: ScheduleReport['task']): object {
  const { kind: _, ...work } = task.work;
  const spec = { ...task, submittedAt: 0, notBefore: 0 };
  const { retryOf: __, queue, ...options } = toRerunOptions({ taskId: '' as never, spec });
  const overrides = Object.assign({}, ...(task.explicit ?? []).map((name) => OVERRIDES[name]));
  return {
    ...work,
    ...overrides,
    ...(queue !== 'default' && { queue }),
    ...options,
    notify: task.notify,
    ...toDeduplication(task),
  };
}

function toDeduplication({ unique }: ScheduleReport['task']): object {
  if (unique === undefined) return {};
  const { hash: _, since: __, ifTaken, debounceMs, latestOnly = false, ...rest } = unique;
  if (debounceMs !== undefined) return { debounce: { key: rest.key, wait: debounceMs, maxWait: rest.replaceWithinMs } };
  // biome-ignore lint/suspicious/noThenProperty: the option has this name and is never a function.
  return { unique: { ...rest, then: ifTaken, latestOnly } };
}
