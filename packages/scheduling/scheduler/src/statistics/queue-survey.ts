import { describeMissingWorker, type TaskId, type WaitingReason } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { findClosedGate, type Gate } from '../gates/gate.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';

/** Statistics on the tasks of one queue whose specs have been read. */
export interface QueueSurvey {
  readonly queue: string;
  /** Tasks that could start if a worker had a free slot. */
  ready: number;
  /** Tasks that are not due yet. */
  delayed: number;
  /** Tasks blocked by a concurrency key. */
  held: number;
  /** Tasks assigned to workers. */
  running: number;
  /** When the longest-waiting ready task became ready, in milliseconds since the epoch. Paused tasks are excluded. */
  readySince?: number;
  /** The number of due tasks blocked by each reason. */
  readonly blocked: Map<WaitingReason['code'], number>;
}

export interface SurveySources {
  readonly readyQueues: Iterable<ReadyQueue>;
  readonly loads: readonly WorkerLoad[];
  readonly pendingOf: (taskId: TaskId) => PendingTask | undefined;
  readonly gates: readonly Gate[];
  readonly lacksResources: (readyQueue: ReadyQueue) => boolean;
  readonly isPaused: (queue: string) => boolean;
}

/** Scans every ready and running task, so call it only occasionally. */
export function surveyQueues({
  readyQueues,
  loads,
  pendingOf,
  gates,
  lacksResources,
  isPaused,
}: SurveySources): readonly QueueSurvey[] {
  const found = new Map<string, QueueSurvey>();
  const ensureSurvey = (queue: string): QueueSurvey => {
    const known: QueueSurvey = found.get(queue) ?? {
      queue,
      ready: 0,
      delayed: 0,
      held: 0,
      running: 0,
      blocked: new Map(),
    };
    found.set(queue, known);
    return known;
  };
  for (const { record, worker } of loads) {
    for (const queue of record.queues) ensureSurvey(queue);
    for (const taskId of worker.tasks) {
      const requirements = pendingOf(taskId)?.requirements;
      if (requirements !== undefined) ensureSurvey(requirements.queue).running += 1;
    }
  }
  for (const readyQueue of readyQueues) {
    const { requirements, ready, delayed, parked } = readyQueue;
    const isHeld = isPaused(requirements.queue);
    const survey = ensureSurvey(requirements.queue);
    survey.ready += ready;
    survey.delayed += delayed;
    survey.held += parked;
    if (ready === 0) continue;
    if (isHeld || readyQueue.isPaused) {
      block(survey, isHeld ? 'queue_paused' : 'handler_paused', ready);
      continue;
    }
    const { readySince } = readyQueue;
    survey.readySince = Math.min(survey.readySince ?? readySince, readySince);
    const reason = findBlockingReason(readyQueue, loads, gates);
    if (reason !== 'next_in_line') block(survey, reason, ready);
    else if (lacksResources(readyQueue)) block(survey, 'resources_busy', ready);
  }
  const explained = new Map<QueueSurvey, number>();
  for (const gate of gates) {
    gate.forEachParked?.(({ requirements }, code) => {
      const survey = ensureSurvey(requirements?.queue ?? '');
      block(survey, code, 1);
      explained.set(survey, (explained.get(survey) ?? 0) + 1);
    });
  }
  for (const survey of found.values()) {
    const rest = survey.held - (explained.get(survey) ?? 0);
    if (rest > 0) block(survey, 'key_limited', rest);
  }
  return [...found.values()];
}

function block({ blocked }: QueueSurvey, reason: WaitingReason['code'], tasks: number): void {
  blocked.set(reason, (blocked.get(reason) ?? 0) + tasks);
}

/** Returns the reason that `explainWaiting` would give for a ready task in this queue. */
function findBlockingReason(
  { requirements, workers }: ReadyQueue,
  loads: readonly WorkerLoad[],
  gates: readonly Gate[],
): WaitingReason['code'] {
  if (workers.length === 0) {
    const all = loads.map(({ record, tasks }) => ({ record, assigned: tasks }));
    return describeMissingWorker(requirements, all)?.code ?? 'next_in_line';
  }
  const accepting = workers.filter(({ record }) => record.phase === 'accepting');
  if (accepting.length === 0) return 'workers_draining';
  if (accepting.every(({ tasks, record }) => tasks >= record.slots)) return 'slots_busy';
  return findClosedGate(gates, requirements) ?? 'next_in_line';
}
