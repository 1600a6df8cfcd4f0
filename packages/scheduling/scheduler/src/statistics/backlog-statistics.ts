import type { TaskRequirements } from '@reeve/tasks';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { ReadyQueues } from '../backlog/ready-queues.ts';
import type { TaskBacklog } from '../backlog/task-backlog.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { SuspendedTasks } from '../durable/suspended-tasks.ts';
import type { Gates } from '../gates/gates.ts';
import type { ResourceLedger } from '../placement/resource-plan.ts';
import type { WorkerLoads } from '../placement/worker-loads.ts';
import type { WorkerRoster } from '../placement/worker-roster.ts';
import type { FinishedTasks } from '../retention/finished-tasks.ts';
import type { PreloadedRecords } from '../standby/preloaded-records.ts';
import { countStartable } from './count-startable.ts';
import { type QueueBacklog, summarizeBacklogs } from './queue-backlog.ts';
import { type QueueSurvey, surveyQueues } from './queue-survey.ts';
import type { TaskCensus } from './task-census.ts';

/** Task counts by stage. */
export interface SchedulerCounts {
  readonly unread: number;
  readonly ready: number;
  readonly parked: number;
  /** Ready tasks that some worker is eligible for. */
  readonly served: number;
  readonly finished: number;
}

interface BacklogStatisticsOptions {
  readonly cluster: ClusterState;
  readonly backlog: TaskBacklog;
  readonly readyQueues: ReadyQueues;
  readonly suspended: SuspendedTasks;
  readonly preloaded: PreloadedRecords;
  readonly finishedTasks: FinishedTasks;
  readonly workers: WorkerRoster;
  readonly workerLoads: WorkerLoads;
  readonly resources: ResourceLedger;
  readonly gates: Gates;
  readonly census: TaskCensus;
}

/** Counts and surveys the primary's tasks for reports, bounds and fleets. It changes nothing. */
export class BacklogStatistics {
  readonly #options: BacklogStatisticsOptions;

  constructor(options: BacklogStatisticsOptions) {
    this.#options = options;
  }

  get counts(): SchedulerCounts {
    const { backlog, readyQueues, preloaded, finishedTasks } = this.#options;
    const { ready, parked, served } = readyQueues.totals;
    const unread = backlog.unread + preloaded.count;
    return { unread, ready, parked, served, finished: finishedTasks.count };
  }

  /** Number of waiting and running tasks. */
  get unfinished(): number {
    const { cluster, readyQueues, suspended, workerLoads } = this.#options;
    const { unread, ready, parked } = this.counts;
    let count = unread + ready + parked + readyQueues.totals.delayed + cluster.index.size + suspended.count;
    for (const { worker } of workerLoads.all()) count += worker.tasks.size;
    return count;
  }

  /** The backlog of each queue that has tasks or workers. */
  get queues(): readonly QueueBacklog[] {
    const { cluster, readyQueues, workerLoads } = this.#options;
    return summarizeBacklogs(workerLoads.all(), readyQueues.all(), cluster.index.queues.all());
  }

  /** Counts the ready, delayed and parked tasks of one queue. */
  countWaiting(queue: string): number {
    const { cluster, readyQueues } = this.#options;
    let count = cluster.index.queues.count(queue);
    for (const { ready, delayed, parked } of readyQueues.ofQueue(queue)) count += ready + delayed + parked;
    return count;
  }

  /** Returns detailed statistics per queue. Scans every ready task. */
  survey(): readonly QueueSurvey[] {
    const { cluster, readyQueues, suspended, workers, workerLoads, resources, gates, census } = this.#options;
    return surveyQueues({
      missingChanges: census.listMissingChanges(),
      readyQueues: readyQueues.all(),
      indexed: cluster.index.queues.all(),
      suspended: suspended.tasks(),
      loads: [...workerLoads.all()],
      pendingOf: (taskId) => cluster.task(taskId)?.pending,
      gates,
      hasUnreadWorkers: workers.hasUnread,
      lacksResources: (readyQueue) => resources.isBlocked(readyQueue),
    });
  }

  /** Counts the ready tasks whose requirements pass `suits`, and that no gate holds back. */
  readyWhere(suits: (requirements: TaskRequirements) => boolean): number {
    const { readyQueues, gates } = this.#options;
    const isWanted = ({ requirements, ready }: ReadyQueue) => ready > 0 && suits(requirements);
    return countStartable(gates, [...readyQueues.all()].filter(isWanted));
  }
}
