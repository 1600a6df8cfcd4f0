import { programName, type TaskSpec } from '@reeve/tasks';
import type { TaskKind } from './task-row.ts';

/** Longer names are truncated. */
const NAME_MAX = 128;

/** Extracts the attributes that many tasks share. */
export function extractKind(spec: TaskSpec): TaskKind {
  const { work, queue, repeat, on, memoryMb, needs, pinnedTo, schedule, retry } = spec;
  return {
    queue,
    ...(work.kind === 'handler'
      ? { handler: work.handler.slice(0, NAME_MAX) }
      : { command: programName(work).slice(0, NAME_MAX) }),
    repeat,
    ...(on && { on }),
    ...(memoryMb !== undefined && { memoryMb }),
    ...(needs && { needs }),
    ...(pinnedTo !== undefined && { pinnedTo }),
    ...(spec.event !== undefined && { event: spec.event }),
    ...(schedule && { schedule: schedule.name }),
    attemptsMax: retry.attemptsMax,
  };
}
