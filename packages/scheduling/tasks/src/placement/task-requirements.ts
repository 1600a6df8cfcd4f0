import {
  classifyWork,
  hasBranchingVersion,
  hasOrderedSteps,
  hasSensitiveSteps,
  hasUndoSteps,
  hasWaitSteps,
} from '../lifecycle/workflow-handler.ts';
import { RELEASE_LABEL } from '../names/release-name.ts';
import { findPayloadBlob } from '../records/blobs.ts';
import { hasFeature } from '../records/features.ts';
import { FALLBACK_HANDLER, RECORD_BYTES_MAX, type TaskSpec, type WorkerRecord } from '../records/task.ts';
import { meets, type WorkerDemands } from './worker-demands.ts';

/** What a worker must offer to run a task: the queue, the handler or permission to run commands, labels and memory. */
export interface TaskRequirements extends WorkerDemands {
  readonly queue: string;
  /** The handler's name; undefined for a command. */
  readonly handler: string | undefined;
  readonly isWorkflow?: true;
  /** A durable task that has begun. A plain fallback handler cannot continue it. */
  readonly hasJournal?: true;
  /** A parent with a family record. A worker of an earlier release would submit children without recording them. */
  readonly hasLinks?: true;
  /** It is pinned to the release that `on` requires. */
  readonly isPinned?: true;
  readonly repeat: TaskSpec['repeat'];
  /**
   * Whether it may be queued at a worker before a slot is free. At-most-once tasks, and tasks with concurrency keys, resources, a large payload or a
   * start deadline, may not. `no_slot` overrides that for workflows, which need no slot because they only wait for their steps.
   */
  readonly prefetch: 'allowed' | 'never' | 'no_slot';
  /**
   * Set for work that workers of earlier releases cannot run. `shards`: a shard, or the workflow of shards or a broadcast.
   * `durable`: a workflow with sleep or signal steps. `blobs`: a payload in the blob store; it implies the other two.
   * `keep_order`: a workflow that submits tasks with `keepOrder`. `undo_steps`: a workflow with undo steps. `branching`: a
   * workflow of version 3. `sensitive`: a workflow that submits tasks with `sensitive`. Each of these four implies all
   * others, as does `restarts`: a task that has restarted.
   */
  readonly feature?:
    | 'blobs'
    | 'branching'
    | 'durable'
    | 'keep_order'
    | 'restarts'
    | 'sensitive'
    | 'shards'
    | 'undo_steps';
}

export function toRequirements(spec: TaskSpec): TaskRequirements {
  const { work, queue, repeat, keys, memoryMb, needs, pinnedTo } = spec;
  const on = pinnedTo === undefined ? spec.on : { ...spec.on, [RELEASE_LABEL]: pinnedTo };
  const handler = work.kind === 'handler' ? work.handler : undefined;
  const isHeldBack = repeat === 'once' || keys !== undefined || spec.startWithinMs !== undefined || needs !== undefined;
  const workClass = classifyWork(work);
  const isWorkflow = workClass.kind === 'workflow';
  const blob = findPayloadBlob(work);
  const isLarge = blob !== undefined && blob.bytes > RECORD_BYTES_MAX;
  const prefetch = isWorkflow ? 'no_slot' : isHeldBack || isLarge ? 'never' : 'allowed';
  const plain = { queue, handler, repeat, prefetch, ...(isWorkflow && { isWorkflow }) } as const;
  const isFanOut = spec.shard !== undefined || (isWorkflow && workClass.fanOut !== undefined);
  const ofWork = isFanOut ? 'shards' : work.kind === 'handler' && hasWaitSteps(work) ? 'durable' : undefined;
  const ofValue = blob === undefined ? ofWork : 'blobs';
  const feature = (isWorkflow ? findStepFeature(work) : spec.restarted && 'restarts') ?? ofValue;
  if (on === undefined && memoryMb === undefined && needs === undefined && feature === undefined) return plain;
  const demands = { ...(on && { on }), ...(memoryMb !== undefined && { memoryMb }), ...(needs && { needs }) };
  return { ...plain, ...demands, ...(feature && { feature }), ...(pinnedTo !== undefined && { isPinned: true }) };
}

function findStepFeature(work: TaskSpec['work']): TaskRequirements['feature'] {
  if (work.kind !== 'handler') return undefined;
  if (hasBranchingVersion(work)) return 'branching';
  if (hasUndoSteps(work)) return 'undo_steps';
  if (hasOrderedSteps(work)) return 'keep_order';
  return hasSensitiveSteps(work) ? 'sensitive' : undefined;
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
  const { queue, handler, feature, isWorkflow, hasJournal } = requirements;
  if (!record.queues.includes(queue) || (feature !== undefined && !hasFeature(record, feature))) return false;
  if (record.pinnedOnly && !requirements.isPinned) return false;
  if (requirements.hasLinks && !hasFeature(record, 'families')) return false;
  if (handler === undefined) return record.runs.includes('commands');
  if (record.workflows === 'run' && isWorkflow === true) return true;
  if (!record.runs.includes('handlers')) return false;
  if (record.handlers.includes(handler)) return true;
  if (isWorkflow === true || !record.handlers.includes(FALLBACK_HANDLER)) return false;
  return hasJournal !== true || hasFeature(record, 'durable_fallback');
}
