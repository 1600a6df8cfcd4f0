/*
 * A worker of version 1.2 does not read the record. After a rollback, it would pass the earlier results of the steps that a
 * retry has started over to the later steps. So such a run fails instead.
 */

import {
  decodeEarlierOutcomes,
  type FamilyRecord,
  type StepReset,
  type TaskId,
  type TaskStatus,
  withOpenUndo,
} from '@reeve/tasks';
import { toFamily } from './family-store.ts';
import { readFamilyOutlines, type Target } from './family-task.ts';
import { type FormerCheckpoint, type StoredFailures, WHOLE_STEP } from './former-checkpoint.ts';
import { readStoredRecord } from './record-pages.ts';

/** Keeps the checkpoint small. The first refusal already fails the workflow. */
const REFUSALS_MAX = 100;
const MESSAGE =
  'A worker older than version 1.3 cannot continue the retry from this step. Upgrade the workers and then retry the workflow, or start it over with --fresh. A plain retry on old workers may keep the earlier result of the step.';

/** Returns a checkpoint that makes an old worker fail those steps, and run the clean-up steps. */
export function refuseResetSteps(record: FamilyRecord): FormerCheckpoint {
  const steps = listHidingSteps(record).slice(0, REFUSALS_MAX).map(toRefusal);
  return steps.length === 0 ? {} : { failures: { run: record.run, steps } };
}

/**
 * Returns the status that ends a run without a checkpoint, in place of its assignment to an old worker. Returns undefined if
 * that worker may run the task.
 */
export async function findRefusedRun(
  target: Target,
  { taskId, ...end }: { readonly taskId: TaskId } & Pick<TaskStatus, 'attempts' | 'finishedAt'>,
): Promise<TaskStatus | undefined> {
  const [task] = await readFamilyOutlines(target, [taskId]);
  if (task?.kind !== 'workflow' || task.run === 0) return undefined;
  const stored = await readStoredRecord(target, task);
  const [step] = listHidingSteps(toFamily(task, stored?.entries ?? [], undefined).record);
  if (step === undefined) return undefined;
  const error = { code: 'step_failed', message: `step ${step}: ${MESSAGE}` };
  const status: TaskStatus = { outcome: 'failed', error, ...end };
  return decodeEarlierOutcomes(task.znode.data).hadOpenUndo ? withOpenUndo(status) : status;
}

/** Lists the steps that have been started over, and whose earlier tasks an old worker would still take. */
export function listHidingSteps(record: FamilyRecord): readonly string[] {
  return record.entries.flatMap((entry) =>
    entry.kind === 'reset' && hidesEarlierTasks(record, entry) ? entry.step : [],
  );
}

/** Version 1.2 takes the latest task of a past run, which is the right one once the step has succeeded in such a run. */
function hidesEarlierTasks(record: FamilyRecord, reset: StepReset): boolean {
  if (reset.hasDeletedTasks || reset !== record.list('reset', reset.step).at(-1)) return false;
  const ends = record.list('end', reset.step);
  return !ends.some(({ run, state }) => state === 'succeeded' && reset.run <= run && run < record.run);
}

function toRefusal(step: string): StoredFailures {
  const failure = { kind: 'failed', key: step, message: MESSAGE, started: false, isRefusal: true } as const;
  return { step, failure, indexes: [WHOLE_STEP] };
}
