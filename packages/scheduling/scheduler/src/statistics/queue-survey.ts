import {
  type BusyWorker,
  describeMissingChange,
  describeMissingWorker,
  type MissingChangeCount,
  type TaskId,
  type WaitingReason,
} from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { QueueCount } from '../delay-index/queue-numbers.ts';
import { countFull } from '../gates/bundle-gate.ts';
import type { Gates } from '../gates/gates.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';

/** The reasons that another worker like the present ones would remove. */
const LACKS_WORKER: ReadonlySet<string> = new Set<WaitingReason['code']>([
  'no_worker',
  'queue_not_served',
  'slots_busy',
  'resources_busy',
  'workers_draining',
]);

/** Statistics on the tasks of one queue whose specs have been read. */
export interface QueueSurvey {
  readonly queue: string;
  /** Tasks that could start if a worker had a free slot. */
  ready: number;
  /** Tasks that are not due yet, or suspended. */
  delayed: number;
  /** Tasks blocked by a concurrency key. */
  held: number;
  /** Tasks assigned to workers. */
  running: number;
  /** Tasks that are assigned or wait only for a worker. A bundle counts once. */
  slotsNeeded: number;
  /** When the longest-waiting ready task became ready, in milliseconds since the epoch. Paused tasks are excluded. */
  readySince?: number;
  /** The number of due tasks blocked by each reason. Tasks that were handed back also count in their backoff. */
  readonly blocked: Map<WaitingReason['code'], number>;
}

export interface SurveySources {
  readonly readyQueues: Iterable<ReadyQueue>;
  /** The tasks in the delay index. */
  readonly indexed: Iterable<QueueCount>;
  readonly suspended: Iterable<PendingTask>;
  readonly loads: readonly WorkerLoad[];
  readonly pendingOf: (taskId: TaskId) => PendingTask | undefined;
  readonly gates: Gates;
  /** Whether a live worker is missing from `loads`, because its record has not been read yet. */
  readonly hasUnreadWorkers: boolean;
  readonly lacksResources: (readyQueue: ReadyQueue) => boolean;
  readonly missingChanges: readonly MissingChangeCount[];
}

/** Scans every ready, suspended and running task, so call it only occasionally. */
export function surveyQueues({
  readyQueues,
  indexed,
  suspended,
  loads,
  pendingOf,
  gates,
  hasUnreadWorkers,
  lacksResources,
  missingChanges,
}: SurveySources): readonly QueueSurvey[] {
  const found = new Map<string, QueueSurvey>();
  const ensureSurvey = (queue: string): QueueSurvey => {
    const known: QueueSurvey = found.get(queue) ?? {
      queue,
      ready: 0,
      delayed: 0,
      held: 0,
      running: 0,
      slotsNeeded: 0,
      blocked: new Map(),
    };
    found.set(queue, known);
    return known;
  };
  for (const { record, worker } of loads) {
    for (const queue of record.queues) ensureSurvey(queue);
    for (const taskId of worker.tasks) {
      const task = pendingOf(taskId);
      if (task?.requirements === undefined) continue;
      const survey = ensureSurvey(task.requirements.queue);
      survey.running += 1;
      if (!task.isPassenger) survey.slotsNeeded += 1;
    }
  }
  for (const { queue, tasks } of indexed) ensureSurvey(queue).delayed += tasks;
  for (const { requirements } of suspended)
    if (requirements !== undefined) ensureSurvey(requirements.queue).delayed += 1;
  const workers = loads.map(({ record, tasks }) => ({ record, assigned: tasks }));
  for (const readyQueue of readyQueues) {
    const { requirements, ready, delayed, parked } = readyQueue;
    const survey = ensureSurvey(requirements.queue);
    survey.ready += ready;
    survey.delayed += delayed;
    survey.held += parked;
    const head = readyQueue.peek();
    if (head === undefined) continue;
    const [pause] = gates.pauses.ofQueue(head);
    if (pause !== undefined) {
      block(survey, pause.code, ready);
      continue;
    }
    const { readySince } = readyQueue;
    survey.readySince = Math.min(survey.readySince ?? readySince, readySince);
    const workerReason = hasUnreadWorkers && !readyQueue.isServed ? undefined : findWorkerReason(readyQueue, workers);
    // The tasks of a batch handler share their keys, and are not parked.
    const limit = gates.findQueueBlock(head) ?? (requirements.bundling && gates.findKeyBlock(head)?.allowance);
    const reason = workerReason ?? limit?.code ?? (lacksResources(readyQueue) ? 'resources_busy' : undefined);
    if (reason !== undefined) blockReady(survey, reason, readyQueue);
  }
  for (const line of gates.blocked.lines())
    for (const { readyQueue, size } of line.sections())
      block(ensureSurvey(readyQueue.requirements.queue), line.code, size);
  for (const { queue, change, tasks } of missingChanges)
    block(ensureSurvey(queue), describeMissingChange(change).code, tasks);
  return [...found.values()];
}

function blockReady(survey: QueueSurvey, reason: WaitingReason['code'], { ready, requirements }: ReadyQueue): void {
  block(survey, reason, ready);
  const { bundling } = requirements;
  if (LACKS_WORKER.has(reason)) survey.slotsNeeded += Math.ceil(ready / (bundling ? countFull(bundling) : 1));
}

function block({ blocked }: QueueSurvey, reason: WaitingReason['code'], tasks: number): void {
  blocked.set(reason, (blocked.get(reason) ?? 0) + tasks);
}

/** Returns the reason that `explainWaiting` would give, if no worker can take a task of this ready queue. */
function findWorkerReason(readyQueue: ReadyQueue, all: readonly BusyWorker[]): WaitingReason['code'] | undefined {
  const { requirements, workers, isServed } = readyQueue;
  if (workers.length === 0) return describeMissingWorker(requirements, all)?.code;
  if (!isServed) return 'workers_draining';
  return workers.every((load) => load.room('never') === 0) ? 'slots_busy' : undefined;
}
