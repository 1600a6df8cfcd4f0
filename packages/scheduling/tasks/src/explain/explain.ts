import { splitAttempts } from '../lifecycle/resumptions.ts';
import type { Retried } from '../lifecycle/retried.ts';
import { describeShare, type HeldShare } from '../limits/fairness.ts';
import { isSerialKey } from '../limits/limit-key.ts';
import { RELEASE_LABEL } from '../names/release-name.ts';
import { toBundling } from '../placement/bundles.ts';
import { describeUnservedPin } from '../placement/pins.ts';
import { offers, runsWork, type TaskRequirements, toRequirements } from '../placement/task-requirements.ts';
import { hasLabels, readLabel } from '../placement/worker-demands.ts';
import type { Resources, RetryRecord, TaskId, TaskSpec, WakeConditions, WorkerRecord } from '../records/task.ts';
import { toTaskProgress } from '../records/task-progress.ts';
import type { QueuePause } from '../settings/live-settings.ts';
import { BLOB_WAIT, BLOB_WAIT_KEEP_MS } from './blob-wait.ts';
import { describeBusyResources, describeUnofferedNeeds } from './explain-resources.ts';
import { formatWait } from './format-wait.ts';
import { describeThrottle, type Throttle } from './throttle-reason.ts';

/** A worker and its number of assigned tasks, in which a bundle counts once. */
export interface BusyWorker {
  readonly record: WorkerRecord;
  readonly assigned: number;
  /** How many of those are parents of waiting tasks, if known. */
  readonly parents?: number;
  /** The needs of its tasks, if known. */
  readonly held?: readonly Resources[] | undefined;
}

/** A concurrency key at its limit, and the tasks that hold it. */
export interface FullKey {
  readonly key: string;
  readonly limit: number;
  readonly holders: readonly TaskId[];
  /** Whether its only holder waits for a retry or has deferred itself. */
  readonly isBackingOff?: boolean;
}

/** A waiting task, with the limits and pauses that apply to it. */
export interface WaitingTask {
  readonly taskId?: TaskId;
  readonly spec: TaskSpec;
  readonly retry?: RetryRecord;
  /** Its last manual retry. */
  readonly retried?: Retried;
  readonly cancel?: 'requested';
  /** It is suspended, but the signal or the tasks that it waits for have arrived. */
  readonly isWoken?: boolean;
  /** Its queue's concurrency limit, if any. */
  readonly limit?: number | undefined;
  /** Present while its queue is paused. */
  readonly paused?: QueuePause | undefined;
  /** Present while its handler is paused. */
  readonly pausedHandler?: QueuePause | undefined;
  /** One of its keys that is at its limit. */
  readonly fullKey?: FullKey | undefined;
  /** A key or queue whose whole limit is used by ancestors of the tasks that wait for it. */
  readonly heldByAncestors?: string | undefined;
  /** The slots that its fairness key holds. */
  readonly share?: HeldShare | undefined;
  /** Present if a rate limit or hold applies to it. */
  readonly throttle?: Throttle | undefined;
  /** The limits on the first step for which it is suspended. */
  readonly stepLimits?: Pick<WaitingTask, 'fullKey' | 'heldByAncestors' | 'throttle'> | undefined;
}

/** Why a task is waiting: a stable code and a readable message. */
export interface WaitingReason {
  readonly code:
    | 'cancel_requested'
    | 'not_due'
    | 'sleeping'
    | 'awaiting_signal'
    | 'awaiting_children'
    | 'awaiting_blob'
    | 'encryption_key_missing'
    | 'encryption_required'
    | 'step_limited'
    | 'queue_paused'
    | 'handler_paused'
    | 'no_worker'
    | 'queue_not_served'
    | 'handler_not_loaded'
    | 'commands_not_run'
    | 'release_not_served'
    | 'change_not_deployed'
    | 'labels_not_offered'
    | 'memory_not_offered'
    | 'resources_not_offered'
    | 'resources_busy'
    | 'workers_draining'
    | 'slots_busy'
    | 'fair_share'
    | 'slots_held_by_parents'
    | 'limit_held_by_parents'
    | 'queue_limited'
    | 'key_limited'
    | 'queue_rate_limited'
    | 'handler_rate_limited'
    | 'key_rate_limited'
    | 'key_held'
    | 'breaker_open'
    | 'batch_filling'
    | 'next_in_line';
  readonly message: string;
}

/** Explains why a task is waiting, given all live workers. */
export function explainWaiting(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason {
  if (task.cancel !== undefined) return describeCancelled(task, workers, now);
  // Report a missing release even while the task sleeps, so that an operator can act before it is due.
  const stranded =
    task.spec.pinnedTo === undefined ? undefined : describeMissingRelease(toRequirements(task.spec), workers);
  const reason = stranded ?? describeWait(task, workers, now) ?? describeDue(task, workers, now);
  // A task that workers keep handing back is not waiting for a slot, so report the missing code instead.
  const isInLine = reason.code === 'next_in_line' || reason.code === 'slots_busy';
  const change = isInLine ? toTaskProgress(task.retry).wake?.missingChange : undefined;
  if (change !== undefined) return describeMissingChange(change);
  return (isInLine ? (describeKeyWait(task) ?? describeBlobWait(task, workers)) : undefined) ?? reason;
}

/** The reasons of tasks that are counted together. Each tenant may have a key, so they name none. */
const KEY_WAITS = {
  missing: {
    code: 'encryption_key_missing',
    message: 'the last worker lacked an encryption key; "reeve tasks list --state waiting" names it for each task',
  },
  required: {
    code: 'encryption_required',
    message:
      'the task is not encrypted, and its last worker runs only encrypted tasks; start a worker without a default key id, or cancel the task and submit it with a key',
  },
} as const satisfies Record<string, WaitingReason>;
const KEY_PREFIX = 'reeve:key ';

/** Returns what the last worker of a task lacked, if it has handed the task back. `describeMissingChange` explains it. */
export function findHandBack(retry: RetryRecord): string | undefined {
  if (retry.awaitsKeySince !== undefined)
    return KEY_PREFIX + (retry.awaitedKeyId === undefined ? 'required' : 'missing');
  return retry.suspended && toTaskProgress(retry).wake?.missingChange;
}

function describeKeyWait({ retry }: WaitingTask): WaitingReason | undefined {
  if (retry?.awaitsKeySince === undefined) return undefined;
  const encryptionKeyId = retry.awaitedKeyId;
  if (encryptionKeyId === undefined) return KEY_WAITS.required;
  const message = `the last worker lacked the encryption key "${encryptionKeyId}"; give it to the workers, or cancel the task with --force if the key was deleted`;
  return { code: 'encryption_key_missing', message };
}

/** Explains the wait of a task whose last worker could not move one of its large values. */
function describeBlobWait({ taskId, retry }: WaitingTask, workers: readonly BusyWorker[]): WaitingReason | undefined {
  const isListed = taskId !== undefined && workers.some(({ record }) => record.awaitingBlob?.includes(taskId));
  return describeDeferral(retry) ?? (isListed ? BLOB_WAIT : undefined);
}

/**
 * Reads a blob store outage from the retry record, because a deferral can outlast the worker's `awaitingBlob` entry.
 */
function describeDeferral(retry: RetryRecord | undefined): WaitingReason | undefined {
  const error = retry?.suspended === undefined ? retry?.lastError : undefined;
  return error?.code === 'blob_store_unavailable' ? { code: 'awaiting_blob', message: error.message } : undefined;
}

/** No `changed()` call can have a name with this prefix. */
const UNREADABLE_PREFIX = 'reeve:type of ';

/** Names the change of a type that no longer fits a task's value, such as "the payload". */
export function toUnreadableChange(subject: string): string {
  return UNREADABLE_PREFIX + subject;
}

const UNREACHED_PREFIX = 'reeve:call of ';

/** Names the change of code that no longer makes a recorded call, such as `step "charge"`. */
export function toUnreachedChange(call: string): string {
  return UNREACHED_PREFIX + call;
}

export function parseUnreadable(change: string): string | undefined {
  return change.startsWith(UNREADABLE_PREFIX) ? change.slice(UNREADABLE_PREFIX.length) : undefined;
}

/** Explains the wait of a task that its last worker has handed back. */
export function describeMissingChange(change: string): WaitingReason {
  if (change.startsWith(KEY_PREFIX)) return change === `${KEY_PREFIX}required` ? KEY_WAITS.required : KEY_WAITS.missing;
  if (change.startsWith(UNREACHED_PREFIX)) {
    const message = `the code of the last worker would skip the recorded ${change.slice(UNREACHED_PREFIX.length)}; deploy code that still makes that call, with the change behind changed()`;
    return { code: 'change_not_deployed', message };
  }
  const subject = parseUnreadable(change);
  if (subject !== undefined) {
    const message = `the code of the last worker could not read ${subject}; deploy code whose type accepts it, as that worker's log explains`;
    return { code: 'change_not_deployed', message };
  }
  const message = `the code of the last worker lacked the task's branch of changed(${JSON.stringify(change)}); deploy code that has it, with no new step in front of the call`;
  return { code: 'change_not_deployed', message };
}

function describeMissingRelease(
  { isPinned, on, queue, handler }: TaskRequirements,
  workers: readonly BusyWorker[],
): WaitingReason | undefined {
  const release = isPinned && on?.[RELEASE_LABEL];
  if (release === undefined) return undefined;
  const message = describeUnservedPin(
    { release, queue, handler },
    workers.map(({ record }) => record),
  );
  return message === undefined ? undefined : { code: 'release_not_served', message };
}

/** Returns undefined if the task is due. */
function describeWait(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason | undefined {
  const { spec, retry, isWoken } = task;
  const notBefore = Math.max(spec.notBefore, retry?.notBefore ?? 0);
  if (notBefore <= now || isWoken === true) return undefined;
  const keyWait = describeKeyWait(task);
  if (keyWait !== undefined)
    return { ...keyWait, message: `${keyWait.message}; the next try is in ${formatWait(notBefore - now)}` };
  const { wake } = toTaskProgress(retry);
  if (wake?.steps?.[0] !== undefined) return describeStepWait(task, workers, now);
  if (wake === undefined) return describeDeferral(retry) ?? notDue(notBefore, retry, now);
  // Only a short timer can be a pause for the blob store. Any other suspension shows that the transfer has succeeded
  // since.
  const isPause = (wake.signals ?? wake.anyOf ?? wake.allOf) === undefined && notBefore <= now + BLOB_WAIT_KEEP_MS;
  return (isPause ? describeBlobWait(task, workers) : undefined) ?? describeSuspension(wake, now);
}

/** Returns undefined if no limit is known to block the step, so that the task only has to resume. */
function describeStepWait(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason | undefined {
  const { retry, stepLimits: { fullKey, heldByAncestors, throttle } = {} } = task;
  const [first, ...others] = toTaskProgress(retry).wake?.steps ?? [];
  const subject = `step ${JSON.stringify(first?.step)}`;
  if (describeStandstill(task, workers) !== undefined) return undefined;
  if (heldByAncestors !== undefined) {
    const message = `parent tasks use the whole concurrency limit of key ${heldByAncestors}, which is a deadlock if they wait for ${subject}; give the step another key, or raise the limit`;
    return { code: 'limit_held_by_parents', message };
  }
  const isKeyFull = fullKey !== undefined && throttle?.breaker === undefined;
  const cause = isKeyFull ? keyMessage(fullKey) : throttle && describeThrottle(throttle, now).message;
  const waits = others.length === 0 ? 'waits' : `and ${others.length} more wait`;
  return cause === undefined ? undefined : { code: 'step_limited', message: `${subject} ${waits}: ${cause}` };
}

/** A durable task or workflow that has begun runs once more to clean up, and every limit applies to that run. */
function describeCancelled(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason {
  const wait = toTaskProgress(task.retry).isCleaningUp ? describeWait(task, workers, now) : undefined;
  const mayHaveBegun = task.retry !== undefined || task.retried !== undefined;
  const obstacle = wait ?? (mayHaveBegun ? describeDue(task, workers, now) : undefined);
  const isBlocked = obstacle !== undefined && obstacle.code !== 'next_in_line';
  const detail = isBlocked ? ` after any clean-up steps, which "cancel --force" skips; ${obstacle.message}` : '';
  return { code: 'cancel_requested', message: `${isBlocked ? 'will' : 'about to'} be cancelled${detail}` };
}

function describeDue(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason {
  return describeStandstill(task, workers) ?? describeRateOrCapacity(task, workers, now);
}

/** Explains why a task would not start although all its limits had room. */
function describeStandstill(task: WaitingTask, workers: readonly BusyWorker[]): WaitingReason | undefined {
  const { work, queue } = task.spec;
  if (task.paused !== undefined) return { code: 'queue_paused', message: pauseMessage(`queue ${queue}`, task.paused) };
  if (task.pausedHandler !== undefined && work.kind === 'handler')
    return { code: 'handler_paused', message: pauseMessage(`handler ${work.handler}`, task.pausedHandler) };
  return describeMissingWorker(toCurrentRequirements(task), workers);
}

/** Includes what a worker needs to continue a task that has begun. */
function toCurrentRequirements({ spec, retry }: WaitingTask): TaskRequirements {
  const hasJournal = (retry?.suspended ?? retry?.resumptions ?? retry?.cleaningUp) !== undefined;
  return { ...toRequirements(spec), ...(hasJournal && { hasJournal }) };
}

/** A fast rate limit leaves no record, so it counts as the cause only if nothing else explains a free slot. */
function describeRateOrCapacity(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason {
  const filling = describeFilling(task, workers, now);
  if (filling !== undefined) return filling;
  const { throttle, limit = 0 } = task;
  const capacity = describeCapacity(task, workers);
  if (throttle === undefined) return capacity;
  const running = workers.reduce((sum, { assigned }) => sum + assigned, 0);
  const isUnexplained = capacity.code === 'next_in_line' || (capacity.code === 'queue_limited' && running < limit);
  const isKnown = throttle.breaker !== undefined || (throttle.nextAt !== undefined && throttle.nextAt > now);
  return isKnown || isUnexplained ? describeThrottle(throttle, now) : capacity;
}

/** Only the primary knows whether a batch is full, so a rate limit or hold that is known to block it comes first. */
function describeFilling(task: WaitingTask, workers: readonly BusyWorker[], now: number): WaitingReason | undefined {
  const { spec, retry, throttle } = task;
  if (spec.work.kind !== 'handler' || (throttle?.nextAt ?? 0) > now) return undefined;
  const { handler } = spec.work;
  const policy = workers.map(({ record }) => record.declared?.[handler]?.batch).find((batch) => batch !== undefined);
  if (policy === undefined || toBundling(spec, policy).size === 1) return undefined;
  if (Math.max(spec.submittedAt, spec.notBefore, retry?.notBefore ?? 0) + policy.waitMs <= now) return undefined;
  const message = `waiting up to ${formatWait(policy.waitMs)} for a batch of ${policy.size} tasks of handler ${handler}`;
  return { code: 'batch_filling', message };
}

function notDue(notBefore: number, retry: RetryRecord | undefined, now: number): WaitingReason {
  const start = `starts in ${formatWait(notBefore - now)}`;
  if (retry?.notBefore !== notBefore) return { code: 'not_due', message: start };
  const cause = toTaskProgress(retry).lastEnd === 'deferral' ? 'deferred by its handler: ' : '';
  return { code: 'not_due', message: `${cause}attempt ${splitAttempts({ retry }).attempts + 1} ${start}` };
}

function describeSuspension(
  { until, signals = [], anyOf = [], allOf = [], missingChange }: WakeConditions,
  now: number,
): WaitingReason {
  const wait = until === undefined ? undefined : formatWait(until - now);
  if (missingChange !== undefined) {
    const { code, message } = describeMissingChange(missingChange);
    return { code, message: wait === undefined ? message : `${message}; the next try is in ${wait}` };
  }
  // It may be a wait's timeout, a parallel sleep or a step's backoff.
  const timer = wait === undefined ? '' : `: next timer in ${wait}`;
  if (signals.length > 0) {
    const names = signals.length > 5 ? [...signals.slice(0, 5), `${signals.length - 5} more`] : signals;
    return { code: 'awaiting_signal', message: `awaiting signal ${names.join(' or ')}${timer}` };
  }
  const [first, ...others] = new Set([...anyOf, ...allOf]);
  if (first === undefined)
    return { code: 'sleeping', message: wait === undefined ? 'sleeping' : `sleep ends in ${wait}` };
  const children = others.length === 0 ? `child task ${first}` : `${others.length + 1} child tasks`;
  return { code: 'awaiting_children', message: `awaiting ${children}${timer}` };
}

function pauseMessage(what: string, { since, by, reason }: QueuePause): string {
  const who = by === undefined ? '' : ` by ${by}`;
  return `${what} is paused${who} since ${dateText(since)}${reason === undefined ? '' : `: ${reason}`}`;
}

/** Formats a timestamp. A record may hold one that is out of range for a Date. */
function dateText(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? 'a date too far in the future' : date.toISOString();
}

/** Explains which requirement no worker meets. Returns undefined if some worker could run the task. */
export function describeMissingWorker(
  requirements: TaskRequirements,
  workers: readonly BusyWorker[],
): WaitingReason | undefined {
  const stranded = describeMissingRelease(requirements, workers);
  if (stranded !== undefined) return stranded;
  if (workers.length === 0) return { code: 'no_worker', message: 'no worker is running' };
  const { queue, handler, event } = requirements;
  if (workers.some(({ record }) => offers(record, requirements))) return undefined;
  if (!workers.some(({ record }) => record.queues.includes(queue)))
    return { code: 'queue_not_served', message: `no worker serves queue ${queue}` };
  const eligible = workers.map(({ record }) => record).filter((record) => runsWork(record, requirements));
  if (eligible.length > 0) return describeUnmetDemand(requirements, eligible);
  if (workers.some(({ record }) => record.pinnedOnly && runsWork(record, { ...requirements, isPinned: true })))
    return {
      code: 'queue_not_served',
      message: `the workers of queue ${queue} that could run it take only pinned tasks; start a worker of the current release`,
    };
  if (handler === undefined) return { code: 'commands_not_run', message: `no worker of queue ${queue} runs commands` };
  const lacks = event === undefined ? `has handler ${handler}` : `subscribes handler ${handler} to event ${event}`;
  return { code: 'handler_not_loaded', message: `no worker of queue ${queue} ${lacks}` };
}

/** Names the labels, memory or resources that none of the otherwise eligible workers offers. */
function describeUnmetDemand(
  { on = {}, memoryMb, needs }: TaskRequirements,
  eligible: readonly WorkerRecord[],
): WaitingReason {
  const labelled = eligible.filter((record) => hasLabels(record, { on }));
  if (labelled.length === 0) {
    const absent = Object.entries(on).filter(([name, value]) =>
      eligible.every((record) => readLabel(record, name) !== value),
    );
    // If each label exists on some worker, it is the combination that is missing.
    const missing = labelText(absent.length > 0 ? absent : Object.entries(on));
    return { code: 'labels_not_offered', message: `no worker that could run it has ${missing}` };
  }
  const large = labelled.filter((record) => (record.memoryMb ?? 0) >= (memoryMb ?? 0));
  if (needs !== undefined && large.length > 0)
    return { code: 'resources_not_offered', message: describeUnofferedNeeds(needs, large) };
  const most = Math.max(...labelled.map((record) => record.memoryMb ?? 0));
  const found = most === 0 ? 'none declares its memory per task with --memory' : `the most is ${most} MiB`;
  const where = Object.keys(on).length === 0 ? '' : ` with ${labelText(Object.entries(on))}`;
  const message = `no worker${where} that could run it offers ${memoryMb} MiB of memory: ${found}`;
  return { code: 'memory_not_offered', message };
}

function labelText(labels: readonly (readonly [name: string, value: string])[]): string {
  return labels.map(([name, value]) => `${name}=${value}`).join(' and ');
}

function describeCapacity(task: WaitingTask, workers: readonly BusyWorker[]): WaitingReason {
  const { spec, retry, limit, fullKey, share, heldByAncestors } = task;
  if (heldByAncestors !== undefined) {
    const name = heldByAncestors === spec.queue ? `queue ${spec.queue}` : `key ${heldByAncestors}`;
    const message = `parent tasks use the whole concurrency limit of ${name}, which is a deadlock if they wait for their children; give the children another key or queue, or raise the limit`;
    return { code: 'limit_held_by_parents', message };
  }
  const requirements = toCurrentRequirements(task);
  const eligible = workers.filter(({ record }) => offers(record, requirements));
  const accepting = eligible.filter(({ record }) => record.phase === 'accepting');
  if (accepting.length === 0)
    return {
      code: 'workers_draining',
      message: 'every worker that could run it is shutting down or on a drained host',
    };
  const slots = accepting.reduce((sum, { record }) => sum + record.slots, 0);
  const isBusy = accepting.every(({ record, assigned }) => assigned >= record.slots);
  if (!isBusy && fullKey !== undefined) return { code: 'key_limited', message: keyMessage(fullKey) };
  const withSlot = accepting.filter(({ record, assigned }) => assigned < record.slots);
  const lacking = isBusy || spec.needs === undefined ? undefined : describeBusyResources(spec.needs, withSlot);
  if (lacking !== undefined) return { code: 'resources_busy', message: lacking };
  if (!isBusy && limit !== undefined) return { code: 'queue_limited', message: limitMessage(spec.queue, limit) };
  const { keptKeys } = toTaskProgress(retry);
  const serialKey = isBusy ? undefined : spec.keys?.find((key) => isSerialKey(key) && !keptKeys.includes(key));
  if (serialKey !== undefined)
    return { code: 'next_in_line', message: `starts when any earlier tasks with key ${serialKey} have finished` };
  const free = withSlot.reduce((sum, { record, assigned }) => sum + record.slots - assigned, 0);
  if (!isBusy) return { code: 'next_in_line', message: freeSlotMessage(task, free) };
  const which = slots === 1 ? 'the only slot is' : `all ${slots} slots are`;
  const isHeld = accepting.every(({ record, parents = 0 }) => parents >= record.slots);
  if (isHeld) return { code: 'slots_held_by_parents', message: `${which} ${HELD_BY_PARENTS}` };
  const held = describeShare(spec, share);
  if (held !== undefined) return { code: 'fair_share', message: `${which} busy and shared by weight: ${held}` };
  return { code: 'slots_busy', message: `${which} busy` };
}

/** Promises no slot: more tasks may be in line than slots are free, and only the primary knows their order and its reservations. */
function freeSlotMessage({ spec: { unique, needs, keys = [] }, retry }: WaitingTask, free: number): string {
  if (unique?.follows !== undefined && retry === undefined)
    return `starts when task ${unique.follows}, which had its deduplication key, has finished`;
  const message = `in line for ${free} free ${free === 1 ? 'slot' : 'slots'}`;
  if (needs !== undefined) return `${message}; its resources may be reserved for an earlier task`;
  return keys.every(isSerialKey) ? message : `${message}; the limit of a key may be reserved for an earlier task`;
}

const HELD_BY_PARENTS =
  'held by parents of waiting tasks, which is a deadlock if they wait for their children; add workers, or give the children a queue with its own workers';

function keyMessage({ key, limit, holders, isBackingOff }: FullKey): string {
  if (limit === 0) return `${key} is blocked: its concurrency limit is 0`;
  const [holder] = holders;
  if (isBackingOff) return `${key} allows one task at a time, and ${holder} keeps its place until its next attempt`;
  if (limit === 1) return `${key} allows one task at a time, and ${holder} holds it`;
  return `${key} is limited to ${limit} at a time: ${holders.length} running`;
}

function limitMessage(queue: string, limit: number): string {
  if (limit === 0) return `queue ${queue} is blocked: its concurrency limit is 0`;
  return `queue ${queue} is limited to ${limit} at a time`;
}
