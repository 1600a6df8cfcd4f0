import { classifyWork } from '../lifecycle/workflow-handler.ts';
import { RELEASE_LABEL } from '../names/release-name.ts';
import { findPayloadBlob } from '../records/blobs.ts';
import { FALLBACK_HANDLER, RECORD_BYTES_MAX, type TaskSpec, type WorkerRecord } from '../records/task.ts';
import type { Bundling } from './bundles.ts';
import { meets, type WorkerDemands } from './worker-demands.ts';

/** What a worker must offer to run a task: the queue, the handler or permission to run commands, labels and memory. */
export interface TaskRequirements extends WorkerDemands {
  readonly queue: string;
  /** The handler's name; undefined for a command. */
  readonly handler: string | undefined;
  readonly isWorkflow?: true;
  /** The event to which the worker must subscribe the handler. */
  readonly event?: string;
  /** A durable task that has begun. A plain fallback handler cannot continue it. */
  readonly hasJournal?: true;
  /** It is pinned to the release that `on` requires. */
  readonly isPinned?: true;
  readonly repeat: TaskSpec['repeat'];
  /**
   * Whether it may be queued at a worker before a slot is free. At-most-once tasks, and tasks with concurrency keys, resources, a large payload or a
   * start deadline, may not. `no_slot` overrides that for workflows, which need no slot because they only wait for their steps.
   */
  readonly prefetch: 'allowed' | 'never' | 'no_slot';
  /** Added by the primary for a task of a batch handler. */
  readonly bundling?: Bundling;
}

export function toRequirements(spec: TaskSpec): TaskRequirements {
  const { work, queue, repeat, keys, memoryMb, needs, pinnedTo } = spec;
  const on = pinnedTo === undefined ? spec.on : { ...spec.on, [RELEASE_LABEL]: pinnedTo };
  const handler = work.kind === 'handler' ? work.handler : undefined;
  const isHeldBack = repeat === 'once' || keys !== undefined || spec.startWithinMs !== undefined || needs !== undefined;
  const isWorkflow = classifyWork(work).kind === 'workflow';
  const blob = findPayloadBlob(work);
  const isLarge = blob !== undefined && blob.bytes > RECORD_BYTES_MAX;
  const prefetch = isWorkflow ? 'no_slot' : isHeldBack || isLarge ? 'never' : 'allowed';
  const event = spec.event === undefined ? undefined : { event: spec.event };
  const plain = { queue, handler, repeat, prefetch, ...(isWorkflow && { isWorkflow }), ...event } as const;
  if (on === undefined && memoryMb === undefined && needs === undefined) return plain;
  const demands = { ...(on && { on }), ...(memoryMb !== undefined && { memoryMb }), ...(needs && { needs }) };
  return { ...plain, ...demands, ...(pinnedTo !== undefined && { isPinned: true }) };
}

/** Whether a worker is eligible for such a task, regardless of free slots. */
export function offers(record: WorkerRecord, requirements: TaskRequirements): boolean {
  return runsWork(record, requirements) && meets(record, requirements);
}

/** Whether the handler with which a worker runs such a task has the default `once`. */
export function runsOnce({ handlers, onceHandlers }: WorkerRecord, { handler, isWorkflow }: TaskRequirements): boolean {
  if (onceHandlers === undefined || handler === undefined || isWorkflow === true) return false;
  return onceHandlers.includes(handlers.includes(handler) ? handler : FALLBACK_HANDLER);
}

/** Whether a worker serves the queue and can run the handler or command. */
export function runsWork(record: WorkerRecord, requirements: TaskRequirements): boolean {
  const { queue, handler, isWorkflow, hasJournal } = requirements;
  if (!record.queues.includes(queue)) return false;
  if (record.pinnedOnly && !requirements.isPinned) return false;
  if (handler === undefined) return record.runs.includes('commands');
  if (record.workflows === 'run' && isWorkflow === true) return true;
  if (!record.runs.includes('handlers')) return false;
  if (requirements.event !== undefined) return record.subscribed?.[handler] === requirements.event;
  if (record.handlers.includes(handler)) return true;
  if (isWorkflow === true || !record.handlers.includes(FALLBACK_HANDLER)) return false;
  return hasJournal !== true || record.hasDurableFallback === true;
}
