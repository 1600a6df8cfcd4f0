import type { TaskId } from '@reeve/tasks';
import { describeMissingWorker, type WaitingReason } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import type { WorkerLoad } from '../placement/worker-load.ts';

/** How it stands with the tasks of one queue, as far as they were read. */
export interface QueueSurvey {
  readonly queue: string;
  /** They could start if a worker had room. */
  ready: number;
  /** They may not start yet. */
  delayed: number;
  /** They wait for a place under one of their keys. */
  held: number;
  /** Workers have them. */
  running: number;
  /** Since when the oldest of the ready ones could have started, milliseconds since the epoch. None that is paused could. */
  readySince?: number;
  /** Why tasks do not start that could, and how many each reason keeps. */
  readonly blocked: Map<WaitingReason['code'], number>;
}

/** What a survey is made from. */
export interface SurveySources {
  readonly readyQueues: Iterable<ReadyQueue>;
  readonly loads: readonly WorkerLoad[];
  readonly pendingOf: (taskId: TaskId) => PendingTask | undefined;
  /** How many more tasks of a queue may be assigned, where that is limited. */
  readonly rooms: ReadonlyMap<string, number>;
  /** Whether nobody is to be given a task of a queue. */
  readonly isPaused: (queue: string) => boolean;
}

/** Looks at every task that is ready or runs: for those who ask now and then. */
export function surveyQueues({
  readyQueues,
  loads,
  pendingOf,
  rooms,
  isPaused,
}: SurveySources): readonly QueueSurvey[] {
  const found = new Map<string, QueueSurvey>();
  const of = (queue: string): QueueSurvey => {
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
    for (const queue of record.queues) of(queue);
    for (const taskId of worker.tasks) {
      const requirements = pendingOf(taskId)?.requirements;
      if (requirements !== undefined) of(requirements.queue).running += 1;
    }
  }
  for (const readyQueue of readyQueues) {
    const { requirements, ready, delayed, parked } = readyQueue;
    const isHeld = isPaused(requirements.queue);
    const survey = of(requirements.queue);
    survey.ready += ready;
    survey.delayed += delayed;
    survey.held += parked;
    if (parked > 0) block(survey, 'key_limited', parked);
    if (ready === 0) continue;
    if (isHeld || readyQueue.isPaused) {
      block(survey, isHeld ? 'queue_paused' : 'handler_paused', ready);
      continue;
    }
    const { readySince } = readyQueue;
    survey.readySince = Math.min(survey.readySince ?? readySince, readySince);
    const reason = reasonOf(readyQueue, loads, rooms);
    if (reason !== 'next_in_line') block(survey, reason, ready);
  }
  return [...found.values()];
}

function block({ blocked }: QueueSurvey, reason: WaitingReason['code'], tasks: number): void {
  blocked.set(reason, (blocked.get(reason) ?? 0) + tasks);
}

/** The code that `explainWaiting` has for a ready task of such a queue. */
function reasonOf(
  { requirements, workers }: ReadyQueue,
  loads: readonly WorkerLoad[],
  rooms: ReadonlyMap<string, number>,
): WaitingReason['code'] {
  if (workers.length === 0) {
    const all = loads.map(({ record, tasks }) => ({ record, assigned: tasks }));
    return describeMissingWorker(requirements, all)?.code ?? 'next_in_line';
  }
  const accepting = workers.filter(({ record }) => record.phase === 'accepting');
  if (accepting.length === 0) return 'workers_draining';
  if (accepting.every(({ tasks, record }) => tasks >= record.slots)) return 'slots_busy';
  return rooms.get(requirements.queue) === 0 ? 'queue_limited' : 'next_in_line';
}
