import type { Coordination } from '@reeve/client';
import { type BucketSize, readBucketSizes, SAMPLED_MAX } from '@reeve/sdk-core/waiting/bucket-sample';
import { type ScanOptions, scanAssignments } from '@reeve/sdk-core/waiting/task-scan';
import { getDueAt } from '@reeve/task-index';
import { BLOB_WAIT, listBlobWaits, programName, UNKNOWN_QUEUE } from '@reeve/tasks';
import { type TaskSurvey, type WaitingGroup, withStranded } from './build-overview.ts';
import { type ClusterState, readClusterState } from './cluster-state.ts';
import { byBacklog, type QueueSummary, type TaskCounts } from './overview.ts';
import {
  type CountedQueues,
  completeCounts,
  countSample,
  readPublishedCounts,
  sampleWaiting,
  sumTallies,
  type WaitingSample,
} from './task-counts.ts';
import { type ClusterView, reasonOfEach } from './waiting-reasons.ts';

/** Enough for a primary that keeps up. An operator who looks at a cluster in trouble needs an estimate now. */
const QUICK_WAIT_MS = 400;
/** Nearly always includes a reason that applies to 1 in 200 tasks. */
const QUICK_SAMPLE_MIN = 1_000;

/**
 * Reads what `buildOverview` needs from the coordinators, with a sample of the tasks. It works without a master. A quick
 * survey is for a person: it hardly waits for exact counts, and can miss rare queues and reasons in a large backlog.
 */
export async function surveyCluster(
  client: Coordination,
  scan: ScanOptions,
  { isQuick = false } = {},
): Promise<{ readonly cluster: ClusterState; readonly survey: TaskSurvey }> {
  const [cluster, running, sizes] = await Promise.all([
    readClusterState(client, scan),
    scanAssignments(client, scan),
    readBucketSizes(client, scan),
  ]);
  const { primary, workers } = cluster;
  const [published, sample] = await Promise.all([
    readPublishedCounts(client, scan, { primary, ...(isQuick && { waitMs: QUICK_WAIT_MS }) }),
    sampleWaiting(client, scan, { sizes, running, sizeMin: isQuick ? QUICK_SAMPLE_MIN : SAMPLED_MAX }),
  ]);
  const [counted, waiting] = await Promise.all([
    completeCounts(published, () => countSample(client, scan, sample)),
    explainSample(client, scan, { sampled: sample.waiting, workers, running, primary }),
  ]);
  // These tasks count as running, although they make no progress.
  const blobWaits = { ...BLOB_WAIT, tasks: listBlobWaits(workers).filter((taskId) => running.has(taskId)).length };
  const survey = {
    tasks: toTaskCounts(counted, sizes),
    counts: counted.counts,
    queues: toQueueSummaries(counted),
    waiting: withStranded([blobWaits, ...waiting], counted, workers),
    isSampled: sample.isSampled,
  };
  return { cluster, survey };
}

/** Returns a group for each readable task of the sample, oldest first. */
async function explainSample(
  client: Coordination,
  scan: ScanOptions,
  { sampled, ...view }: ClusterView & { readonly sampled: WaitingSample['waiting'] },
): Promise<readonly WaitingGroup[]> {
  const waiting = sampled
    .flatMap(({ spec, ...task }) => (spec === undefined ? [] : [{ ...task, spec }]))
    .sort((a, b) => (a.taskId < b.taskId ? -1 : 1));
  const reasons = await reasonOfEach(client, scan, { ...view, waiting });
  const now = Date.now();
  return waiting.map(({ spec, retry, retriedAt, weight }, at) => {
    const { code, message } = reasons[at] as (typeof reasons)[number];
    const { queue, work } = spec;
    const notBefore = Math.max(spec.notBefore, retry?.notBefore ?? 0);
    // An id may be much older than its task, for example that of a child or an outbox row.
    const dueAt = Math.max(notBefore, Math.min(now, getDueAt(spec, retriedAt)));
    const named = work.kind === 'handler' ? { handler: work.handler } : { command: programName(work) };
    return { code, message, tasks: weight, queue, ...named, dueAt };
  });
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
