import type { Coordination } from '@reeve/client';
import { readFailureRates } from '@reeve/sdk-core/waiting/limits';
import {
  type MasterSummary,
  MembershipReader,
  type PrimarySummary,
  type WorkerSummary,
} from '@reeve/sdk-core/waiting/membership-reader';
import { listFolders, type ScanOptions } from '@reeve/sdk-core/waiting/task-scan';
import { readHandlerFailures, ThrottleReader } from '@reeve/task-store';
import { type EventSubscription, type FailingHandler, findFailingHandlers, type OpenBreaker } from '@reeve/tasks';
import { readLeads } from '../namespaces/namespace-primaries.ts';
import { readSubscriptions } from '../subscriptions.ts';
import type { LostWorker, NamespaceLead } from './overview.ts';

/** The part of the overview that needs no reads of tasks. */
export interface ClusterState {
  readonly workers: readonly WorkerSummary[];
  readonly masters: readonly MasterSummary[];
  readonly primary: PrimarySummary | undefined;
  readonly lostWorkers: readonly LostWorker[];
  readonly namespaces: readonly NamespaceLead[];
  /** Worst first. */
  readonly failingHandlers: readonly FailingHandler[];
  readonly openBreakers: readonly OpenBreaker[];
  readonly subscriptions: readonly EventSubscription[];
}

export async function readClusterState(client: Coordination, scan: ScanOptions): Promise<ClusterState> {
  const { layout, request } = scan;
  const members = new MembershipReader(client, layout, request);
  const [workers, masters, primary, lostWorkers, namespaces, failingHandlers, openBreakers] = await Promise.all([
    members.workers(),
    members.masters(),
    members.primary(),
    readLostWorkers(client, scan),
    readLeads(client, layout.root, request),
    readFailingHandlers(client, scan),
    new ThrottleReader(client, layout, request).readOpenBreakers(),
  ]);
  const subscriptions = await readSubscriptions(client, { layout, workers }, request);
  return { workers, masters, primary, lostWorkers, namespaces, failingHandlers, openBreakers, subscriptions };
}

/** Finds disconnected workers whose tasks have not been reassigned yet. */
async function readLostWorkers(client: Coordination, { layout, request }: ScanOptions): Promise<readonly LostWorker[]> {
  // Read both in one request, or a worker that joins in between would appear lost.
  const [known = [], alive = []] = await listFolders(client, [layout.assignments, layout.workers], request);
  const living = new Set(alive);
  const gone = known.filter((workerId) => !living.has(workerId));
  const paths = gone.map((workerId) => layout.assignmentsOf(workerId));
  const folders = await listFolders(client, paths, request);
  return folders.flatMap((taskIds, at) =>
    taskIds.length === 0 ? [] : [{ workerId: gone[at] as string, tasks: taskIds.length }],
  );
}

async function readFailingHandlers(client: Coordination, { layout, request }: ScanOptions) {
  const failures = await readHandlerFailures(client, layout, request);
  if (failures.length === 0) return [];
  return findFailingHandlers(failures, await readFailureRates(client, layout, request), Date.now());
}
