/* Pinned tasks, which run only on the workers of one release. */
import { parseWorkflowName } from '../lifecycle/workflow-handler.ts';
import { RELEASE_LABEL } from '../names/release-name.ts';
import { FALLBACK_HANDLER, type TaskSpec, type WorkerRecord } from '../records/task.ts';
import { runsWork, type TaskRequirements } from './task-requirements.ts';

/** The work that a release has to run for a pinned task. */
export interface Pin {
  readonly release: string;
  readonly queue: string;
  /** Absent for a command. */
  readonly handler?: string | undefined;
}

/** The number of unfinished tasks with one pin. */
export interface PinCount extends Pin {
  readonly tasks: number;
}

export function findPin({ pinnedTo: release, queue, work }: TaskSpec): Pin | undefined {
  return release === undefined
    ? undefined
    : { release, queue, ...(work.kind === 'handler' && { handler: work.handler }) };
}

export function toPinKey({ release, queue, handler }: Pin): string {
  return JSON.stringify([release, queue, handler]);
}

/** Returns the release to which an unpinned task becomes pinned when it is assigned to this worker, if any. */
export function findNewPin(
  record: WorkerRecord,
  { handler, isWorkflow, isPinned }: TaskRequirements,
): string | undefined {
  const { pinnedHandlers, handlers, labels } = record;
  if (pinnedHandlers === undefined || handler === undefined || isWorkflow === true || isPinned === true)
    return undefined;
  const isPinning = pinnedHandlers.includes(handlers.includes(handler) ? handler : FALLBACK_HANDLER);
  return (isPinning && labels[RELEASE_LABEL]) || undefined;
}

/** Explains that none of the workers runs the tasks with this pin. Returns undefined if one does. */
export function describeUnservedPin(pin: Pin, workers: readonly WorkerRecord[]): string | undefined {
  const { release, queue, handler } = pin;
  const isWorkflow = handler !== undefined && parseWorkflowName(handler) !== undefined;
  const work = { queue, handler, repeat: 'repeatable', prefetch: 'allowed', isPinned: true } as const;
  const own = workers.filter(({ labels }) => labels[RELEASE_LABEL] === release);
  if (own.some((record) => runsWork(record, isWorkflow ? { ...work, isWorkflow } : work))) return undefined;
  const lacking = own.length === 0 ? '' : ` for ${handler ?? 'commands'} on queue ${queue}`;
  return `pinned to release ${release}, which has no worker${lacking}; start one, or choose another release with "reeve tasks repin"`;
}
