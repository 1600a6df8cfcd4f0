/* The rules of a worker for pinned handlers and pinned tasks. */
import type { Coordination } from '@reeve/client';
import { type AssignedTask, readAll } from '@reeve/task-store';
import { decodePrimary, hasFeature, Layout, RELEASE_LABEL, type TaskError } from '@reeve/tasks';
import type { WorkerPool } from '../pool/worker-pool.ts';
import { WorkerOptionsError, type WorkerSettings } from '../worker/worker-options.ts';

type Pool = Pick<WorkerPool, 'handlers'>;

function describeMissingRelease(handler: string): string {
  const fix = 'Name it with --release, the option `release` or REEVE_RELEASE, as in REEVE_RELEASE=v42';
  return `The handler "${handler}" is pinned, but this worker has no release. ${fix}`;
}

/** @throws WorkerOptionsError if the worker has a pinned handler and no release */
export function requireRelease({ labels }: WorkerSettings, { handlers }: Pool): void {
  const [pinned] = handlers?.pinnedNames ?? [];
  if (pinned !== undefined && !labels[RELEASE_LABEL])
    throw new WorkerOptionsError({ code: 'worker_options_invalid', option: 'release' }, describeMissingRelease(pinned));
}

/** An earlier master would send pinned tasks to any worker, and any task to a worker with `pinnedOnly`. @throws WorkerOptionsError */
export async function requirePinningMasters(client: Coordination, settings: WorkerSettings, pool: Pool): Promise<void> {
  const [pinned] = pool.handlers?.pinnedNames ?? [];
  if (pinned === undefined && !settings.pinnedOnly) return;
  // Only connected masters count, so that the processes of a cluster can start in any order.
  const { masters } = new Layout(settings.root);
  const paths = (await client.getChildren(masters)).map((name) => `${masters}/${name}`);
  const records = (await readAll(client, paths)).flatMap((result) =>
    'data' in result ? decodePrimary(result.data) : [],
  );
  if (records.every((record) => hasFeature(record, 'pinning'))) return;
  const subject = pinned === undefined ? 'A worker for pinned tasks' : `The pinned handler "${pinned}"`;
  throw new WorkerOptionsError(
    { code: 'worker_options_invalid', option: pinned === undefined ? 'pinnedOnly' : 'handlers' },
    `${subject} requires masters of version 1.3 or later. Upgrade all masters first`,
  );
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
  if (work?.kind !== 'handler' || handlers?.isPinned(work) !== true) return undefined;
  return { code: 'spec_invalid', message: describeMissingRelease(work.handler) };
}
