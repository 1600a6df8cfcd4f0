import type { Coordination, RequestOptions } from '@reeve/client';
import { TaskStore } from '@reeve/task-store';
import { buckets, countSlots, type Layout, taskIdTime } from '@reeve/tasks';
import { readLeads } from '../namespaces/namespace-primaries.ts';
import { type BucketSample, type BucketSize, FINISHED, sampleBuckets, UNFINISHED } from './bucket-sample.ts';
import { readBucketSizes } from './bucket-sizes.ts';
import { MembershipReader } from './membership-reader.ts';
import type { LostWorker, Overview, QueueSummary, TaskCounts } from './overview.ts';
import { type Bucket, listFolders, type Running, type ScanOptions, scanAssignments, scanBuckets } from './task-scan.ts';
import { type Waiting, waitingReasons } from './waiting-reasons.ts';

/** The counts from the sampled buckets. */
interface Tally {
  readonly outcomes: Map<keyof TaskCounts, number>;
  readonly queues: Map<string, { waiting: number; running: number }>;
  readonly waiting: Waiting[];
}

/** Builds the cluster overview from znodes, without involving a master. */
export class OverviewReader {
  readonly #client: Coordination;
  readonly #scan: ScanOptions;
  readonly #store: TaskStore;

  constructor(client: Coordination, layout: Layout, request: RequestOptions) {
    this.#client = client;
    this.#scan = { layout, request };
    this.#store = new TaskStore(client, layout);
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
    const [unfinished, finished] = [sampleBuckets(sizes, UNFINISHED), sampleBuckets(sizes, FINISHED)];
    const tally = await this.#tally({ unfinished, finished }, running);
    const { factor } = unfinished;
    const waiting = tally.waiting.toSorted((a, b) => (a.taskId < b.taskId ? -1 : 1));
    const [oldest] = waiting;
    const reasons = await waitingReasons(this.#client, this.#scan, { waiting, workers, running, primary });
    const [lost, namespaces] = await Promise.all([
      this.#lostWorkers(),
      readLeads(this.#client, this.#scan.layout.root, this.#scan.request),
    ]);
    return {
      ...(primary === undefined ? {} : { primary }),
      masters: masters.length,
      workers: workers.length,
      slots: countSlots(workers),
      tasks: toTaskCounts(tally, { sizes, running: running.size, factor: finished.factor }),
      counts: factor === 1 && finished.factor === 1 ? 'exact' : 'estimated',
      queues: toQueueSummaries(tally, factor),
      ...(oldest === undefined ? {} : { oldestWaitingSince: taskIdTime(oldest.taskId) }),
      reasons: reasons.map((reason) => ({ ...reason, tasks: Math.round(reason.tasks * factor) })),
      ...(namespaces.length > 0 && { namespaces }),
      ...(lost.length === 0 ? {} : { lostWorkers: lost }),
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

  async #tally({ unfinished, finished }: Samples, running: Running): Promise<Tally> {
    const tally: Tally = { outcomes: new Map(), queues: new Map(), waiting: [] };
    const names = buckets.filter((name) => unfinished.names.has(name) || finished.names.has(name));
    for await (const bucket of scanBuckets(this.#client, this.#scan, names)) {
      await Promise.all([
        finished.names.has(bucket.name) && this.#countFinished(bucket, tally),
        unfinished.names.has(bucket.name) && this.#countUnfinished(bucket, { tally, running }),
      ]);
    }
    return tally;
  }

  async #countFinished({ finished }: Bucket, { outcomes }: Tally): Promise<void> {
    for (const status of await this.#store.readStatuses([...finished], this.#scan.request)) {
      if (status.kind !== 'found') continue;
      const { outcome } = status.value;
      outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    }
  }

  async #countUnfinished({ asked, finished }: Bucket, { tally, running }: CountInto): Promise<void> {
    const taskIds = asked.filter((taskId) => !finished.has(taskId));
    for (const [at, spec] of (await this.#store.readSpecs(taskIds, this.#scan.request)).entries()) {
      const taskId = taskIds[at];
      if (spec.kind !== 'found' || taskId === undefined) continue;
      const state = running.has(taskId) ? 'running' : 'waiting';
      const queue = tally.queues.get(spec.value.queue) ?? { waiting: 0, running: 0 };
      queue[state] += 1;
      tally.queues.set(spec.value.queue, queue);
      if (state === 'waiting') tally.waiting.push({ taskId, spec: spec.value });
    }
  }
}

/** The sampled buckets for each kind of task. */
interface Samples {
  readonly unfinished: BucketSample;
  readonly finished: BucketSample;
}

interface CountInto {
  readonly tally: Tally;
  readonly running: Running;
}

interface Totals {
  readonly sizes: readonly BucketSize[];
  readonly running: number;
  readonly factor: number;
}

function toTaskCounts({ outcomes }: Tally, { sizes, running, factor }: Totals): TaskCounts {
  const unfinished = sizes.reduce((sum, { asked, finished }) => sum + asked - finished, 0);
  const ended = (outcome: keyof TaskCounts) => Math.round((outcomes.get(outcome) ?? 0) * factor);
  return {
    // The counts come from separate reads, so the difference can be negative.
    waiting: Math.max(0, unfinished - running),
    running,
    succeeded: ended('succeeded'),
    failed: ended('failed'),
    cancelled: ended('cancelled'),
    lost: ended('lost'),
    expired: ended('expired'),
  };
}

function toQueueSummaries({ queues }: Tally, factor: number): readonly QueueSummary[] {
  const scaled = [...queues].map(([queue, { waiting, running }]) => ({
    queue,
    waiting: Math.round(waiting * factor),
    running: Math.round(running * factor),
  }));
  return scaled.sort((a, b) => b.waiting - a.waiting || b.running - a.running || (a.queue < b.queue ? -1 : 1));
}
