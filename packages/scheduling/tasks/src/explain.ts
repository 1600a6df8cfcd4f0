import { isSerialKey } from './limit-key.ts';
import type { QueuePause } from './live-settings.ts';
import type { RetryRecord, TaskId, TaskSpec, WorkerRecord } from './task.ts';
import { offers, runsWork, type TaskRequirements, toRequirements } from './task-requirements.ts';
import { hasLabels } from './worker-demands.ts';

/** A worker and how many tasks it has. */
export interface BusyWorker {
  readonly record: WorkerRecord;
  readonly assigned: number;
  /** How many of these have submitted tasks that wait; where that is known. */
  readonly parents?: number;
}

/** A key of a task that has no place left, and who holds its places. */
export interface FullKey {
  readonly key: string;
  readonly limit: number;
  readonly holders: readonly TaskId[];
}

/** A task that waits. */
export interface WaitingTask {
  readonly spec: TaskSpec;
  readonly retry?: RetryRecord;
  readonly cancel?: 'requested';
  /** How many tasks of its queue may be assigned at the same time, where that is limited. */
  readonly limit?: number | undefined;
  /** Present while its queue is paused. */
  readonly paused?: QueuePause | undefined;
  /** Present while its handler is paused. */
  readonly pausedHandler?: QueuePause | undefined;
  /** A key of it that is full. */
  readonly fullKey?: FullKey | undefined;
  /** A key or queue whose whole limit is used by ancestors of the tasks that wait for it. */
  readonly heldByAncestors?: string | undefined;
}

/** Why a task waits: a code for programs, a sentence for people. */
export interface WaitingReason {
  readonly code:
    | 'cancel_requested'
    | 'not_due'
    | 'queue_paused'
    | 'handler_paused'
    | 'no_worker'
    | 'queue_not_served'
    | 'handler_not_loaded'
    | 'commands_not_run'
    | 'labels_not_offered'
    | 'memory_not_offered'
    | 'workers_draining'
    | 'slots_busy'
    | 'slots_held_by_parents'
    | 'limit_held_by_parents'
    | 'queue_limited'
    | 'key_limited'
    | 'next_in_line';
  readonly message: string;
}

/** Says why a task waits, given all workers that live. */
export function explainWaiting(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason {
  if (task.cancel !== undefined) return { code: 'cancel_requested', message: 'it is about to be cancelled' };
  const notBefore = Math.max(task.spec.notBefore, task.retry?.notBefore ?? 0);
  if (notBefore > now) return notDue(notBefore, task.retry);
  const { work, queue } = task.spec;
  if (task.paused !== undefined) return { code: 'queue_paused', message: pauseMessage(`queue ${queue}`, task.paused) };
  if (task.pausedHandler !== undefined && work.kind === 'handler')
    return { code: 'handler_paused', message: pauseMessage(`handler ${work.handler}`, task.pausedHandler) };
  return describeMissingWorker(toRequirements(task.spec), workers) ?? whoIsBusy(task, workers);
}

function notDue(notBefore: number, retry: RetryRecord | undefined): WaitingReason {
  const at = dateText(notBefore);
  const again = retry !== undefined && retry.notBefore === notBefore;
  const message = again ? `attempt ${retry.attempts + 1} starts at ${at}` : `it starts at ${at}`;
  return { code: 'not_due', message };
}

function pauseMessage(what: string, { since, by, reason }: QueuePause): string {
  const who = by === undefined ? '' : ` by ${by}`;
  return `${what} is paused${who} since ${dateText(since)}${reason === undefined ? '' : `: ${reason}`}`;
}

/** A moment as text; a record may hold one that no date can say. */
function dateText(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? 'a time beyond all dates' : date.toISOString();
}

/** What no worker offers that a task needs; undefined when some worker could run it. */
export function describeMissingWorker(
  requirements: TaskRequirements,
  workers: readonly BusyWorker[],
): WaitingReason | undefined {
  if (workers.length === 0) return { code: 'no_worker', message: 'no worker is there' };
  const { queue, handler } = requirements;
  if (workers.some(({ record }) => offers(record, requirements))) return undefined;
  if (!workers.some(({ record }) => record.queues.includes(queue)))
    return { code: 'queue_not_served', message: `no worker serves queue ${queue}` };
  const able = workers.map(({ record }) => record).filter((record) => runsWork(record, requirements));
  if (able.length > 0) return whatIsMissing(requirements, able);
  if (handler === undefined) return { code: 'commands_not_run', message: `no worker of queue ${queue} runs commands` };
  return { code: 'handler_not_loaded', message: `no worker of queue ${queue} has handler ${handler}` };
}

/** Names what none of the workers offers that have what the task runs. */
function whatIsMissing({ on = {}, memoryMb }: TaskRequirements, able: readonly WorkerRecord[]): WaitingReason {
  const labelled = able.filter((record) => hasLabels(record, { on }));
  if (labelled.length === 0) {
    const absent = Object.entries(on).filter(([name, value]) => able.every(({ labels }) => labels[name] !== value));
    // Where each of them is to be found, it is all at once that no worker has.
    const missing = labelText(absent.length > 0 ? absent : Object.entries(on));
    return { code: 'labels_not_offered', message: `no worker that could run it has ${missing}` };
  }
  const most = Math.max(...labelled.map((record) => record.memoryMb ?? 0));
  const found = most === 0 ? 'none says how much a task may take, with --memory' : `the most is ${most} MiB`;
  const where = Object.keys(on).length === 0 ? '' : ` with ${labelText(Object.entries(on))}`;
  const message = `no worker${where} that could run it offers ${memoryMb} MiB of memory: ${found}`;
  return { code: 'memory_not_offered', message };
}

function labelText(labels: readonly (readonly [name: string, value: string])[]): string {
  return labels.map(([name, value]) => `${name}=${value}`).join(' and ');
}

function whoIsBusy(
  { spec, limit, fullKey, heldByAncestors }: WaitingTask,
  workers: readonly BusyWorker[],
): WaitingReason {
  if (heldByAncestors !== undefined) {
    const name = heldByAncestors === spec.queue ? `queue ${spec.queue}` : `key ${heldByAncestors}`;
    const message = `parent tasks use the whole concurrency limit of ${name}, which is a deadlock if they wait for their children; give the children another key or queue, or raise the limit`;
    return { code: 'limit_held_by_parents', message };
  }
  const able = workers.filter(({ record }) => offers(record, toRequirements(spec)));
  const accepting = able.filter(({ record }) => record.phase === 'accepting');
  if (accepting.length === 0)
    return { code: 'workers_draining', message: 'every worker that could run it is leaving, or its host is drained' };
  const slots = accepting.reduce((sum, { record }) => sum + record.slots, 0);
  const isBusy = accepting.every(({ record, assigned }) => assigned >= record.slots);
  if (!isBusy && fullKey !== undefined) return { code: 'key_limited', message: keyMessage(fullKey) };
  if (!isBusy && limit !== undefined) return { code: 'queue_limited', message: limitMessage(spec.queue, limit) };
  const serialKey = isBusy ? undefined : spec.keys?.find(isSerialKey);
  if (serialKey !== undefined)
    return { code: 'next_in_line', message: `it starts when the earlier tasks with key ${serialKey} have finished` };
  if (!isBusy) return { code: 'next_in_line', message: 'a slot is free: it is about to be assigned' };
  const which = slots === 1 ? 'the only slot is' : `all ${slots} slots are`;
  const isHeld = accepting.every(({ record, parents = 0 }) => parents >= record.slots);
  if (isHeld) return { code: 'slots_held_by_parents', message: `${which} ${HELD_BY_PARENTS}` };
  return { code: 'slots_busy', message: `${which} busy` };
}

const HELD_BY_PARENTS =
  'held by tasks that have submitted such as this one. If they wait for it, nothing moves: add workers, or give it a queue with workers of its own';

function keyMessage({ key, limit, holders }: FullKey): string {
  if (limit === 0) return `${key} is held: its limit is 0`;
  const [holder] = holders;
  if (limit === 1) return `${key} admits one task at a time: ${holder} is before it`;
  return `${key} is limited to ${limit} at a time: ${holders.length} run`;
}

function limitMessage(queue: string, limit: number): string {
  if (limit === 0) return `queue ${queue} is held: its limit is 0`;
  return `queue ${queue} is limited to ${limit} at a time`;
}
