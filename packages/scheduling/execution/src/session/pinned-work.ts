import type { AssignedTask } from '@reeve/task-store';
import { RELEASE_LABEL, type TaskError } from '@reeve/tasks';
import type { WorkerPool } from '../pool/worker-pool.ts';
import { WorkerOptionsError, type WorkerSettings } from '../worker/worker-options.ts';

type Pool = Pick<WorkerPool, 'handlers'>;

function describeMissingRelease(handler: string): string {
  const fix = 'Name it with --release, the option `release` or REEVE_RELEASE, as in REEVE_RELEASE=v42';
  return `The handler "${handler}" is pinned, but this worker has no release. ${fix}`;
}

/** @throws WorkerOptionsError if the worker has a pinned handler and no release */
export function requireRelease({ labels }: WorkerSettings, { handlers }: Pool): void {
  const [pinned] = handlers.pinnedNames;
  if (pinned !== undefined && !labels[RELEASE_LABEL])
    throw new WorkerOptionsError({ code: 'worker_options_invalid', option: 'release' }, describeMissingRelease(pinned));
}

/** Whether the task was moved to another release while the primary was assigning it. */
export function isPinnedElsewhere({ spec }: AssignedTask, release: string | undefined): boolean {
  return spec.kind === 'found' && spec.value.pinnedTo !== undefined && spec.value.pinnedTo !== release;
}

/** A reload can add a pinned handler to a running worker that has no release. */
export function findPinError(
  { spec }: AssignedTask,
  release: string | undefined,
  { handlers }: Pool,
): TaskError | undefined {
  const work = release === undefined && spec.kind === 'found' ? spec.value.work : undefined;
  if (work?.kind !== 'handler' || !handlers.isPinned(work)) return undefined;
  return { code: 'spec_invalid', message: describeMissingRelease(work.handler) };
}
