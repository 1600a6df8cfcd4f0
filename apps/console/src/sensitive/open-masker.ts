import { timeoutSignal } from '@reeve/base/timers';
import type { TaskChange, TaskId, TaskReport } from '@reeve/sdk';
import type { RequestContext } from '../api/route.ts';
import type { ConsoleState } from '../console-state.ts';
import { TaskMasker } from './task-masker.ts';

export type ReadContext = Pick<RequestContext, 'state'>;

/** Marks a view in which something is masked. */
export type Marked<View> = View & { readonly masked?: true };

/** Whether the index shows that a task has no sensitive paths, which spares a read of its spec. */
export function isKnownPlain({ index, sensitive }: Pick<ConsoleState, 'index' | 'sensitive'>, taskId: TaskId): boolean {
  return sensitive.isCurrent && index.isPlain(taskId);
}

/** Returns undefined for a task without sensitive paths. Rejects if the paths cannot be read. */
export async function findMasks({ state }: ReadContext, { spec }: Pick<TaskReport, 'spec'>) {
  return (await state.sensitive.current()).findMasks(spec);
}

/** Masks one view of a task. Returns undefined if the view has nothing to mask. */
export async function maskView<View>(
  context: ReadContext,
  report: TaskReport,
  mask: (masker: TaskMasker) => View,
): Promise<View | undefined> {
  const masks = await findMasks(context, report);
  if (masks === undefined) return undefined;
  const masker = new TaskMasker(masks);
  const view = mask(masker);
  return masker.changes === 0 ? undefined : view;
}

type Finished = Extract<TaskChange, { readonly kind: 'finished' }>;

const READ_MS_MAX = 3_000;
const EVERYTHING = { payload: [[]], result: [[]], published: [[]] };

/** Masks the status in a task event. If the task or its paths cannot be read, it masks every value. Never rejects. */
export async function maskChange(state: ConsoleState, change: Finished): Promise<Marked<Finished>> {
  const mask = (masker: TaskMasker) => ({ ...change, status: masker.maskStatus(change.status), masked: true as const });
  try {
    const signal = timeoutSignal(READ_MS_MAX);
    const report = await state.reeve.task(change.taskId).describe({ signal });
    return (await maskView({ state }, report, mask)) ?? change;
  } catch {
    return mask(new TaskMasker(EVERYTHING));
  }
}
