/* A workflow of version 1.2 keeps its halt, and the failures of steps that have no task, in its checkpoint. */

import { isRecord, tryParseJson } from '@reeve/base';
import type { FamilyEntry, RunHalt, StepFailure } from '@reeve/tasks';
import type { FamilyTask } from '../families/family-task.ts';
import { readAll } from '../reads/read-records.ts';
import type { Target } from '../target.ts';

/** The index of a step as a whole. */
const WHOLE_STEP = -1;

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

interface FormerCheckpoint extends Partial<Pick<RunHalt, 'run' | 'cause'>> {
  readonly failures?: { readonly run: number; readonly steps: readonly StoredFailures[] };
}

/** Returns the entries that stand for the checkpoint of the current run. */
export async function readCheckpoint(
  { client, layout }: Target,
  { taskId, run }: FamilyTask,
): Promise<readonly FamilyEntry[]> {
  const [stored] = await readAll(client, [layout.checkpoint(taskId)]);
  const raw = stored !== undefined && 'data' in stored ? tryParseJson(stored.data) : undefined;
  return toCheckpointEntries(isRecord(raw) && isRecord(raw.state) ? raw.state : {}, run);
}

function toCheckpointEntries(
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
