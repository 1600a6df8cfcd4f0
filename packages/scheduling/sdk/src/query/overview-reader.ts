import type { Coordination, RequestOptions } from '@reeve/client';
import { getDueAt } from '@reeve/task-index';

import { ThrottleReader } from '@reeve/task-store';
import {
  countBusySlots,
  countSlots,
  describeMissingChange,
  describeOpenBreaker,
  isAbandonedSubscription,
  type Layout,
  UNKNOWN_QUEUE,
} from '@reeve/tasks';

import { STRANDED_CODES } from '@reeve/tasks/stranded';
import { readSubscriptions } from '../events/subscriptions.ts';
import { readLeads } from '../namespaces/namespace-primaries.ts';
import type { BucketSize } from './bucket-sample.ts';
import { readBucketSizes } from './bucket-sizes.ts';
import { readFailingHandlers } from './failing-handlers.ts';
import { MembershipReader, type WorkerSummary } from './membership-reader.ts';
import {
  byBacklog,
  type LostWorker,
  type Overview,
  type QueueSummary,
  type ReasonSummary,
  type TaskCounts,
} from './overview.ts';
import { explainStranded } from './releases.ts';
import { type CountedQueues, completeCounts, countSample, readPublishedCounts, sumTallies } from './task-counts.ts';
import { listFolders, type ScanOptions, scanAssignments } from './task-scan.ts';
import { REASONS_MAX, type SampledWaiting, waitingReasons } from './waiting-reasons.ts';
import { sampleWaiting, type WaitingSample } from './waiting-sample.ts';

/** Enough for a primary that keeps up. An operator who looks at a cluster in trouble needs an estimate now. */
const COUNTS_WAIT_MS = 400;

/** Builds the cluster overview. It works without a master. */
export class OverviewReader {
  readonly #client: Coordination;
  readonly #scan: ScanOptions;

  constructor(client: Coordination, layout: Layout, request: RequestOptions) {
    this.#client = client;
    this.#scan = { layout, request };
  }

  async read(): Promise<Overview> {
    const members = new MembershipReader(this.#client, this.#scan.layout, this.#scan.request);
    const [workers, masters, primary, running, sizes] = await Promise.all([
      members.workers(),
      members.masters(),
      members.primary(),
      scanAssignments(this.#client, this.#scan),
      readBucketSizes(this.#client, this.#scan),
    ]);
    const [published, sampled] = await Promise.all([
      readPublishedCounts(this.#client, this.#scan, { primary, waitMs: COUNTS_WAIT_MS }),
      sampleWaiting(this.#client, this.#scan, { sizes, running }),
    ]);
    const { since, waiting } = summarizeWaiting(sampled);
    const [counted, reasons, lost, namespaces, failingHandlers, open, subscriptions] = await Promise.all([
      completeCounts(published, () => countSample(this.#client, this.#scan, { sizes, running, waiting: sampled })),
      waitingReasons(this.#client, this.#scan, { waiting, workers, running, primary }),
      this.#lostWorkers(),
      readLeads(this.#client, this.#scan.layout.root, this.#scan.request),
      readFailingHandlers(this.#client, this.#scan.layout, this.#scan.request),
      new ThrottleReader(this.#client, this.#scan.layout, this.#scan.request).readOpenBreakers(),
      readSubscriptions(this.#client, { layout: this.#scan.layout, workers }, this.#scan.request),
    ]);
    const abandonedSubscriptions = subscriptions.filter((one) => isAbandonedSubscription(one, Date.now()));
    const openBreakers = open.map((one) => ({ ...one, message: describeOpenBreaker(one, Date.now()) }));
    return {
      ...(primary === undefined ? {} : { primary }),
      masters: masters.length,
      workers: workers.length,
      slots: countSlots(workers),
      busySlots: countBusySlots(workers),
      tasks: toTaskCounts(counted, sizes),
      counts: counted.counts,
      queues: toQueueSummaries(counted),
      ...(since === undefined ? {} : { oldestWaitingSince: since }),
      reasons: withExactStranded(reasons, counted, workers),
      ...(waiting.some(({ weight }) => weight !== 1) && { areReasonsSampled: true }),
      ...(namespaces.length > 0 && { namespaces }),
      ...(lost.length === 0 ? {} : { lostWorkers: lost }),
      ...(failingHandlers.length > 0 && { failingHandlers }),
      ...(openBreakers.length > 0 && { openBreakers }),
      ...(abandonedSubscriptions.length > 0 && { abandonedSubscriptions }),
    };
  }

  /** Finds disconnected workers whose tasks have not been reassigned yet. */
  async #lostWorkers(): Promise<readonly LostWorker[]> {
    const { layout, request } = this.#scan;
    // Read both in one request, or a worker that joins in between would appear lost.
    const [known = [], alive = []] = await listFolders(this.#client, [layout.assignments, layout.workers], request);
    const living = new Set(alive);
    const gone = known.filter((workerId) => !living.has(workerId));
    const paths = gone.map((workerId) => layout.assignmentsOf(workerId));
    const folders = await listFolders(this.#client, paths, request);
    return folders.flatMap((taskIds, at) =>
      taskIds.length === 0 ? [] : [{ workerId: gone[at] as string, tasks: taskIds.length }],
    );
  }
}

/** Returns the readable tasks of the sample, oldest first, and the earliest time at which one of them became due. */
function summarizeWaiting(sampled: WaitingSample['waiting']): {
  readonly since: number | undefined;
  readonly waiting: readonly SampledWaiting[];
} {
  const tasks = sampled.flatMap(({ spec, ...task }) => (spec === undefined ? [] : [{ ...task, spec }]));
  const now = Date.now();
  // An id may be much older than its task, for example that of a child or an outbox row.
  const times = tasks.flatMap(({ spec, retry, retriedAt }) => {
    const notBefore = Math.max(spec.notBefore, retry?.notBefore ?? 0);
    return notBefore > now ? [] : Math.max(notBefore, getDueAt(spec, retriedAt));
  });
  const since = times.length === 0 ? undefined : times.reduce((a, b) => Math.min(a, b));
  const waiting = tasks.filter(({ weight }) => weight > 0);
  return { since, waiting: waiting.sort((a, b) => (a.taskId < b.taskId ? -1 : 1)) };
}

/** A sample could miss the few tasks that are left on an old release, and those that a worker is about to hand back. */
function withExactStranded(
  reasons: readonly ReasonSummary[],
  { pins, missingChanges = [] }: CountedQueues,
  workers: readonly WorkerSummary[],
): readonly ReasonSummary[] {
  if (pins === undefined) return reasons;
  const stranded = explainStranded(pins, workers).map(({ release: _, ...reason }) => reason);
  const byChange = new Map<string, number>();
  for (const { change, tasks } of missingChanges) byChange.set(change, (byChange.get(change) ?? 0) + tasks);
  const handedBack = Array.from(byChange, ([change, tasks]) => ({ ...describeMissingChange(change), tasks }));
  const others = reasons.filter(({ code }) => !STRANDED_CODES.has(code));
  return [...stranded, ...handedBack, ...others].slice(0, REASONS_MAX).sort((a, b) => b.tasks - a.tasks);
}

function toTaskCounts({ queues, counts }: CountedQueues, sizes: readonly BucketSize[]): TaskCounts {
  const { waiting, running, succeeded, failed, cancelled, lost, expired } = sumTallies([...queues.values()]);
  const unfinished = sizes.reduce((sum, { asked, finished }) => sum + asked - finished, 0);
  // This total needs no estimate. Its terms come from separate reads, so the difference can be negative.
  const total = counts === 'exact' ? waiting : Math.max(0, unfinished - running);
  return { waiting: total, running, succeeded, failed, cancelled, lost, expired };
}

function toQueueSummaries({ queues }: CountedQueues): readonly QueueSummary[] {
  const summaries = [...queues].map(([queue, tally]) => {
    const { waiting, running } = sumTallies([tally]);
    return { queue, waiting, running };
  });
  return summaries
    .filter(({ queue, waiting, running }) => queue !== UNKNOWN_QUEUE && waiting + running > 0)
    .sort(byBacklog);
}
