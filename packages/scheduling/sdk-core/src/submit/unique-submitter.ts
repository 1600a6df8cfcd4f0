import { createHash } from 'node:crypto';
import { type Backoff, backoffMs } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { type KeyJoin, TaskStore, UniqueStore, type UniqueTask, writeMulti } from '@reeve/task-store';
import { isWorkflow, SUBSCRIPTION_HASH_DIGITS, type Subscription, type TaskId, taskIdTime } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { ReeveError } from '../reeve-error.ts';
import { quoteValue } from './argument-checks.ts';
import type { Turn } from './serial-order.ts';
import type { UniqueThen } from './unique-options.ts';

/**
 * The outcome of a submit: a new task, an existing task with the same id, or the task that holds the deduplication key.
 */
export interface Placed {
  readonly taskId: TaskId;
  readonly how: 'submitted' | 'found' | 'joined';
}

export interface OrderedCallOptions extends CallOptions {
  /** The submits that must be written first. Waiting for them counts towards the deadline. */
  readonly earlier?: Promise<unknown> | undefined;
  /** Set if a task has a serial key. Every write that creates a task goes through it. */
  readonly turn?: Turn | undefined;
  /** Called before each try of a write that creates a task. Throws to end the submit. */
  readonly beforeWrite?: (() => void) | undefined;
}

/** Backoff when concurrent submits keep winning the race for a key. */
export const CONTENTION: Backoff = { baseMs: 2, factor: 2, ceilingMs: 200, jitter: 1 };

/** The depth of nested workflows in which a step's submit is attributed to a workflow. */
const NESTING_MAX = 16;

/**
 * Submits tasks with deduplication keys, retrying conflicts until each one is created or has joined another task.
 *
 * @throws ReeveError `task_deadlock` if a task would join its submitter. The other tasks are submitted.
 */
export async function submitUnique(
  { connection, layout }: Session,
  tasks: readonly (UniqueTask & { readonly ifTaken: UniqueThen })[],
  options: OrderedCallOptions,
): Promise<readonly Placed[]> {
  // Declared outside the retried work, so that decided outcomes survive a lost connection.
  const placed = new Map<TaskId, Placed>();
  const looped = new Set<UniqueTask>();
  const deleted = new Set<TaskId>();
  await connection.run(async (client, _request, call) => {
    const { earlier, turn, beforeWrite } = options;
    if (earlier !== undefined) await call.until(earlier);
    const store = new UniqueStore(client, layout, (batch) => {
      const send = (current: Coordination, request: RequestOptions) => {
        beforeWrite?.();
        return writeMulti(current, batch, request);
      };
      return turn === undefined ? send(client, call.request) : turn.write({ client, call }, send);
    });
    for (let failedRounds = 0; ;) {
      const open = tasks.filter(({ taskId }) => !placed.has(taskId));
      if (open.length === 0) return;
      call.check(connection.outage);
      const outcomes = await store.submit(open, call.request);
      const before = placed.size;
      const joins: (KeyJoin & { readonly taskId: TaskId })[] = [];
      for (const [i, task] of open.entries()) {
        const [{ taskId, spec, ifTaken }, outcome] = [task, outcomes[i]];
        if (outcome === undefined || outcome.kind === 'open') continue;
        if (outcome.kind === 'submitted') {
          placed.set(taskId, { taskId, how: outcome.isUnlinked ? 'found' : 'submitted' });
          continue;
        }
        const isJoining = outcome.kind === 'taken' && ifTaken !== 'refuse';
        const submitter = isJoining ? spec.parent : undefined;
        if (submitter && (await isPartOf({ connection, layout }, { taskId: submitter, whole: outcome.by }, options)))
          looped.add(task);
        if (isJoining && !looped.has(task))
          joins.push({
            taskId,
            holder: outcome.by,
            receipt: outcome.receipt,
            subscription: toSubscription(spec.notify),
          });
        else placed.set(taskId, { taskId: outcome.by, how: 'joined' });
      }
      const stored = await store.join(joins, call.request);
      // The holder may have finished and been deleted since its key was read, which frees the key for the next round. If
      // that round finds the same holder, its throttle has outlasted it.
      for (const { taskId, holder } of joins.filter((join, i) => stored[i] === 'stored' || deleted.has(join.holder)))
        placed.set(taskId, { taskId: holder, how: 'joined' });
      for (const { holder } of joins.filter((_, i) => stored[i] === 'deleted')) deleted.add(holder);
      failedRounds = placed.size === before ? failedRounds + 1 : 0;
      if (failedRounds > 0) await call.pause(backoffMs(CONTENTION, failedRounds, Math.random));
    }
  }, options);
  const [deadlocked] = looped;
  if (deadlocked !== undefined) throw selfJoinError(deadlocked, placed.get(deadlocked.taskId) as Placed);
  return tasks.map(({ taskId }) => placed.get(taskId) as Placed);
}

export function toSubscription(url: string | undefined): Subscription | undefined {
  if (url === undefined) return undefined;
  return { url, hash: createHash('sha256').update(url).digest('hex').slice(0, SUBSCRIPTION_HASH_DIGITS) };
}

/** Whether a task is `whole` itself, or one of its steps or shards at any depth. */
async function isPartOf(
  { connection, layout }: Session,
  { taskId, whole }: { readonly taskId: TaskId; readonly whole: TaskId },
  options: CallOptions,
): Promise<boolean> {
  // The time in the id of a step is that of its workflow plus 1.
  const depth = taskIdTime(taskId) - taskIdTime(whole);
  if (depth < 1 || depth > NESTING_MAX) return taskId === whole;
  return connection.run(async (client, request) => {
    let current: TaskId | undefined = taskId;
    for (let level = 0; level <= depth && current !== undefined; level += 1) {
      const [spec] = await new TaskStore(client, layout).readSpecs([current], request);
      if (spec?.kind !== 'found' || (level > 0 && !isWorkflow(spec.value))) return false;
      if (current === whole) return true;
      current = spec.value.parent as TaskId | undefined;
    }
    return false;
  }, options);
}

function selfJoinError({ spec }: UniqueTask, { taskId }: Placed): ReeveError {
  const advice = "To submit a successor, use another key, or `unique: { key, while: 'waiting' }` without `forMs`.";
  const message = `Task ${taskId} holds the deduplication key ${quoteValue(spec.unique.key)} itself, so its submit would never run.`;
  return new ReeveError({ code: 'task_deadlock', taskId, advice }, message);
}
