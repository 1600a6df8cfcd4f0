/* A workflow of version 1.2 keeps its halt, and the failures of steps that have no task, in its checkpoint. */

import { isRecord, tryParseJson } from '@reeve/base';
import type { RequestOptions } from '@reeve/client';
import type { FamilyEntry, FamilyRecord, RunHalt, StepFailure, StepReset } from '@reeve/tasks';
import { readAll } from '../read-records.ts';
import type { FamilyTask, Target } from './family-task.ts';

/** The index of a step as a whole. */
const WHOLE_STEP = -1;
/** Keeps the checkpoint small. The first refusal already fails the workflow. */
const REFUSALS_MAX = 100;

interface StoredFailure extends Omit<StepFailure, 'step' | 'kind' | 'run'> {
  readonly kind: 'failed';
  /** It is meant only for a worker of version 1.2, which saves it again unchanged. */
  readonly isRefusal?: true;
}

interface StoredFailures {
  readonly step: string;
  readonly failure: StoredFailure;
  readonly indexes: readonly number[];
}

export interface FormerCheckpoint extends Partial<Pick<RunHalt, 'run' | 'cause'>> {
  readonly failures?: { readonly run: number; readonly steps: readonly StoredFailures[] };
}

/** Returns the entries that stand for the checkpoint of the current run. */
export async function readCheckpoint(
  { client, layout }: Target,
  { taskId, run }: FamilyTask,
  options?: RequestOptions,
): Promise<readonly FamilyEntry[]> {
  const [stored] = await readAll(client, [layout.checkpoint(taskId)], options);
  const raw = stored !== undefined && 'data' in stored ? tryParseJson(stored.data) : undefined;
  return toCheckpointEntries(isRecord(raw) && isRecord(raw.state) ? raw.state : {}, run);
}

export function toCheckpointEntries(
  state: FormerCheckpoint & { readonly hosts?: unknown },
  run: number,
): readonly FamilyEntry[] {
  // The checkpoint of a broadcast has a `run` too, which does not mean a halt. Its `hosts` tell it apart.
  const isHalted = state.run === run && state.hosts === undefined;
  const halt: readonly RunHalt[] = isHalted ? [{ kind: 'halt', run, ...(state.cause && { cause: state.cause }) }] : [];
  const steps = state.failures?.run === run ? state.failures.steps.filter(({ failure }) => !failure.isRefusal) : [];
  const failures = steps.flatMap(({ step, failure, indexes }) =>
    indexes.map((index, at): StepFailure => {
      const { diagnostics, ...common } = failure;
      const key = index === WHOLE_STEP ? step : `${step}[${index}]`;
      return { ...common, ...(at === 0 && diagnostics && { diagnostics }), kind: 'failure', step, key, run };
    }),
  );
  return [...halt, ...failures];
}

/**
 * Returns a checkpoint that makes a worker of version 1.2 fail the steps that a retry has started over. Such a worker does not
 * read the record, so after a rollback it would pass the results of their earlier tasks to the later steps.
 */
export function refuseResetSteps(record: FamilyRecord): FormerCheckpoint {
  const steps = record.entries.flatMap((entry) =>
    entry.kind === 'reset' && hidesEarlierTasks(record, entry) ? toRefusal(entry.step) : [],
  );
  return steps.length === 0 ? {} : { failures: { run: record.run, steps: steps.slice(0, REFUSALS_MAX) } };
}

/** Version 1.2 takes the latest task of a past run, which is the right one once the step has succeeded in such a run. */
function hidesEarlierTasks(record: FamilyRecord, reset: StepReset): boolean {
  if (reset.hasDeletedTasks || reset !== record.list('reset', reset.step).at(-1)) return false;
  const ends = record.list('end', reset.step);
  return !ends.some(({ run, state }) => state === 'succeeded' && reset.run <= run && run < record.run);
}

function toRefusal(step: string): StoredFailures {
  const advice = 'Upgrade the workers and retry the workflow, or start it over with --fresh.';
  const message = `A worker older than version 1.3 cannot continue the retry from this step. ${advice}`;
  const failure = { kind: 'failed', key: step, message, started: false, isRefusal: true } as const;
  return { step, failure, indexes: [WHOLE_STEP] };
}
