import { codeOf } from '@reeve/base';
import type { TaskId, TaskReport, TaskSteps } from '@reeve/sdk';
import { readTaskValue } from '@reeve/sdk/following';
import { findEntryBlob, findPayloadBlob, isWorkflow, type TaskMasks } from '@reeve/tasks';
import { readShared } from '../api/freshness.ts';
import type { RequestContext } from '../api/route.ts';
import { queryHistory } from '../api/tasks/archived-tasks.ts';
import type { ConsoleState } from '../console-state.ts';
import { Scrubber } from './scrubber.ts';
import { TaskMasker } from './task-masker.ts';

export type ReadContext = Pick<RequestContext<unknown, unknown>, 'state' | 'freshness' | 'signal'>;

/** A larger payload is not downloaded merely to scrub a text. */
const DOWNLOAD_BYTES_MAX = 4 * 1024 * 1024;

/** Whether the index shows that a task has no sensitive paths, which spares a read of its spec. */
export function isKnownPlain({ index, sensitive }: Pick<ConsoleState, 'index' | 'sensitive'>, taskId: TaskId): boolean {
  return sensitive.isCurrent && index.isPlain(taskId);
}

/** Returns undefined for a task without sensitive paths. Rejects if the paths cannot be read. */
export async function findMasks({ state }: Pick<ReadContext, 'state'>, { spec }: Pick<TaskReport, 'spec'>) {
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
  const first = new TaskMasker(masks);
  const view = mask(first);
  if (first.texts === 0) return first.changes === 0 ? undefined : view;
  const second = new TaskMasker(masks, await readScrubber(context, { report, masks, known: first.found }));
  const scrubbed = mask(second);
  return second.changes === 0 ? undefined : scrubbed;
}

interface ScrubberOptions {
  readonly report: TaskReport;
  readonly masks: TaskMasks;
  /** Further sensitive values. */
  readonly known?: readonly unknown[];
}

/** Collects the sensitive values of a task. Returns undefined unless it has found them all. */
export async function readScrubber(
  context: ReadContext,
  { report, masks, known = [] }: ScrubberOptions,
): Promise<Scrubber | undefined> {
  const { reeve } = context.state;
  const { taskId, spec } = report;
  const blob = findPayloadBlob(spec.work);
  if (isWorkflow(spec) || spec.restarted !== undefined || (blob?.bytes ?? 0) > DOWNLOAD_BYTES_MAX) return undefined;
  const collector = new TaskMasker(masks);
  collector.maskReport(report);
  try {
    // A shared read could lack the step whose value the text quotes.
    const steps = await reeve.task(taskId).steps({ signal: context.signal });
    if (lacksValues(report, steps) || (await mayHaveChildren(context, report))) return undefined;
    collector.maskSteps(steps);
    const load = (options: object) => readTaskValue(reeve, report, { ...options, part: 'payload' });
    if (blob !== undefined) collector.maskValue(await readShared(context, `payload ${blob.id}`, load), 'payload');
  } catch (error) {
    if (codeOf(error) === undefined || context.signal.aborted) throw error;
    return undefined;
  }
  return Scrubber.of([known, collector.found]);
}

/** History keeps neither the results of steps nor signals, and large ones are not downloaded. */
function lacksValues({ archived, status }: TaskReport, { entries, signals }: TaskSteps): boolean {
  if (archived === true && entries.length > 0) return true;
  const blobs = [status?.resultBlob, ...entries.map(findEntryBlob), ...signals.map(({ payloadBlob }) => payloadBlob)];
  return blobs.some((blob) => blob !== undefined);
}

/** A parent can quote the values of its children, which are not part of its own record. */
async function mayHaveChildren(context: ReadContext, { taskId, status }: TaskReport): Promise<boolean> {
  const { index, watcher } = context.state;
  const filter = { parent: [taskId] };
  if (watcher.phase !== 'following' || index.ids(filter, 1).length > 0) return true;
  const page = status && (await queryHistory(context, 'list', { filter, limit: 1 }));
  return page !== undefined && (page.runs.length > 0 || page.next !== undefined);
}
