import { clipJsonText, copyErrorFields } from '@reeve/attempts/attempt/error-fields';
import { toErrorDetail } from '@reeve/attempts/attempt/task-error';
import { measureJson } from '@reeve/base';
import type { FailedTry, JournalEntry } from '@reeve/tasks';

const TRIES_MAX = 25;
const STEP_BYTES_MAX = 24 * 1024;
const TASK_BYTES_MAX = 1024 * 1024;
/** The room of each step once its task has used `TASK_BYTES_MAX`. */
const STEP_BYTES_MIN = 1024;
const STACK_BYTES_MAX = 2_048;
const BRIEF_MESSAGE_BYTES_MAX = 300;
const BRIEF_NAME_BYTES_MAX = 60;

/** Describes a try that has thrown. `stack` lacks the frames of the worker. */
export function toFailedTry(thrown: unknown, facts: Omit<FailedTry, 'error' | 'fields'>): FailedTry {
  const { stack, ...times } = facts;
  const fields = copyErrorFields(thrown);
  return {
    ...times,
    error: toErrorDetail(thrown),
    ...(stack !== undefined && { stack: clipJsonText(stack, STACK_BYTES_MAX) }),
    ...(fields && { fields }),
  };
}

/**
 * Returns the failed tries of `step` with `latest` added, within the limits of a step and of its `journal`. The first try
 * often shows the cause and the latest one the present state, so the tries between them give way first.
 */
export function addFailedTry(step: JournalEntry, latest: FailedTry, journal: readonly JournalEntry[]): FailedTry[] {
  const others = journal.filter(({ name, failedTries }) => name !== step.name && failedTries !== undefined);
  const free = others.reduce((rest, { failedTries }) => rest - measureJson(failedTries), TASK_BYTES_MAX);
  const bytesMax = Math.max(STEP_BYTES_MIN, Math.min(STEP_BYTES_MAX, free));
  const tries = [...(step.failedTries ?? []), latest];
  if (tries.length > TRIES_MAX) tries.splice(1, tries.length - TRIES_MAX);
  const fits = () => measureJson(tries) <= bytesMax;
  const last = tries.length - 1;
  for (const at of [...[...tries.keys()].slice(1, last), 0, last]) {
    if (fits()) return tries;
    tries[at] = toBrief(tries[at] as FailedTry);
  }
  while (!fits() && tries.length > 1) tries.splice(tries.length > 2 ? 1 : 0, 1);
  return tries;
}

/** Keeps the times, the name, the code and the start of the message. */
function toBrief({ attempt, startedAt, waitedMs, finishedAt, error: { name, code, message } }: FailedTry): FailedTry {
  const error = {
    ...(name !== undefined && { name: clipJsonText(name, BRIEF_NAME_BYTES_MAX) }),
    ...(code !== undefined && { code: clipJsonText(code, BRIEF_NAME_BYTES_MAX) }),
    message: clipJsonText(message, BRIEF_MESSAGE_BYTES_MAX),
  };
  return { attempt, startedAt, ...(waitedMs !== undefined && { waitedMs }), finishedAt, error };
}
