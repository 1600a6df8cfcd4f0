import type { Coordination } from '@reeve/client';
import { TaskStore } from '@reeve/task-store';
import type { Resources, TaskSpec } from '@reeve/tasks';
import type { WorkerSummary } from './membership-reader.ts';
import { type ScanOptions, scanAssignments } from './task-scan.ts';

const RUNNING_READ_MAX = 10_000;

/** The needs of the running tasks, by worker id. */
export type HeldResources = ReadonlyMap<string, readonly Resources[]>;

/** Reads nothing unless one of the waiting tasks needs resources. */
export async function readHeldResources(
  client: Coordination,
  scan: ScanOptions,
  { specs, workers }: { readonly specs: readonly TaskSpec[]; readonly workers: readonly WorkerSummary[] },
): Promise<HeldResources> {
  if (specs.every(({ needs }) => needs === undefined)) return new Map();
  const offering = workers.filter(({ record }) => record?.resources !== undefined);
  const held = new Map(offering.map(({ workerId }): [string, Resources[]] => [workerId, []]));
  const assigned = [...(await scanAssignments(client, scan))].filter(([, workerId]) => held.has(workerId));
  const running = assigned.slice(0, RUNNING_READ_MAX);
  const found = await new TaskStore(client, scan.layout).readSpecOutlines(
    running.map(([taskId]) => taskId),
    scan.request,
  );
  for (const [at, [, workerId]] of running.entries()) {
    const spec = found[at];
    if (spec?.kind === 'found' && spec.value.needs !== undefined) held.get(workerId)?.push(spec.value.needs);
  }
  return held;
}
