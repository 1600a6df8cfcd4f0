import {
  type Assignment,
  type Bundle,
  findNewPin,
  type Guard,
  runsOnce,
  type TaskId,
  type TaskRequirements,
} from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import { type Charge, toStartWithinMs } from '../gates/token-buckets.ts';
import type { WorkerLoad } from './worker-load.ts';

/** A task and the worker that is to run it. */
export interface Decision {
  readonly taskId: TaskId;
  readonly workerId: string;
  readonly assignment: Assignment;
  /** The hash of its deduplication key, if that key still marks the task as never assigned. */
  readonly unstarted?: string;
  /** Set if it may be assigned in a batch, which records only its id. */
  readonly batch?: 'possible';
  /** Set if only its handler makes it an at-most-once task. Its spec must record that before it is assigned. */
  readonly once?: 'by_handler';
  /** The release to which its handler pins it. Its spec must record that before it is assigned. */
  readonly pin?: string;
  /** What it takes from rate limits, if anything. */
  readonly charges?: readonly Charge[];
}

export function toDecision(task: PendingTask, load: WorkerLoad, charges: readonly Charge[]): Decision {
  const { taskId, unstarted } = task;
  const own = task.assignment;
  const becomesOnce =
    own.repeat === 'repeatable' && runsOnce(load.record, task.requirements as TaskRequirements) && !task.isOnceOff;
  const assignment = withAnnouncement(becomesOnce ? { ...own, repeat: 'once' } : own);
  const decision: { -readonly [K in keyof Decision]: Decision[K] } = {
    taskId,
    workerId: load.worker.workerId,
    assignment,
  };
  if (becomesOnce) decision.once = 'by_handler';
  const pin = findNewPin(load.record, task.requirements as TaskRequirements);
  if (pin !== undefined) decision.pin = pin;
  if (unstarted !== undefined) decision.unstarted = unstarted;
  if (task.isUntried && assignment.repeat === 'repeatable') decision.batch = 'possible';
  return withCharges(decision, charges);
}

/** An at-most-once task that never started may still be reassigned, so its worker must announce the start. */
function withAnnouncement(assignment: Assignment): Assignment {
  return assignment.repeat === 'once' ? { ...assignment, started: 'not_yet' } : assignment;
}

/** The worker has to know that the end of the attempt frees a limit, which a batch cannot record. */
export function withQueueLimit({ batch: _, ...single }: Decision): Decision {
  return { ...single, assignment: { ...single.assignment, isQueueLimited: true } };
}

/** The worker has to know of a circuit breaker, which a batch cannot record. */
export function withGuard(decision: Decision, guard: Guard | undefined): Decision {
  if (guard === undefined) return decision;
  const { batch: _, ...single } = decision;
  return { ...single, assignment: { ...single.assignment, guard } };
}

/** A charged task gets an assignment of its own, because the usage of its buckets is written with it. */
function withCharges(decision: Decision, charges: readonly Charge[]): Decision {
  if (charges.length === 0) return decision;
  const { batch: _, ...single } = decision;
  const startWithinMs = toStartWithinMs(charges);
  return { ...single, assignment: { ...single.assignment, startWithinMs }, charges };
}

/**
 * Puts a task into the bundle of the decision `first`. Only that one is charged, but every task has to arrive in time,
 * reports to the circuit breakers, and counts towards the limit of the queue once it is the carrier.
 */
export function withBundle(decision: Decision, first: Decision, bundle: Bundle): Decision {
  const { startWithinMs, isQueueLimited, guard } = first.assignment;
  const limits = {
    ...(startWithinMs !== undefined && { startWithinMs }),
    ...(isQueueLimited && { isQueueLimited }),
    ...(guard && { guard }),
  };
  const { batch: _, ...single } = decision;
  const fitsBatch = Object.keys(limits).length === 0;
  return { ...(fitsBatch ? decision : single), assignment: { ...decision.assignment, ...limits, bundle } };
}
