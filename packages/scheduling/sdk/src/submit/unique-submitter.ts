import { createHash } from 'node:crypto';
import { type Backoff, backoffMs } from '@reeve/base';
import { TaskStore, type UniqueOutcome, UniqueStore, type UniqueTask } from '@reeve/task-store';
import type { Layout, TaskId } from '@reeve/tasks';
import { SUBSCRIPTION_HASH_DIGITS } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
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
}

/** Backoff when concurrent submits keep winning the race for a key. */
const contention: Backoff = { baseMs: 2, factor: 2, ceilingMs: 200, jitter: 1 };

/** Submits tasks with deduplication keys, retrying conflicts until each one is created or has joined another task. */
export async function submitUnique(
  { connection, layout }: { readonly connection: ReconnectingClient; readonly layout: Layout },
  tasks: readonly (UniqueTask & { readonly ifTaken: UniqueThen })[],
  options: OrderedCallOptions,
): Promise<readonly Placed[]> {
  // Declared outside the retried work, so that decided outcomes survive a lost connection.
  const placed = new Map<TaskId, Placed>();
  await connection.run(async (client, _request, call) => {
    if (options.earlier !== undefined) await options.earlier;
    const store = new UniqueStore(client, layout);
    for (let failedRounds = 0; ; ) {
      const open = tasks.filter(({ taskId }) => !placed.has(taskId));
      if (open.length === 0) return;
      call.check();
      const outcomes = await store.submit(open, call.request);
      const before = placed.size;
      for (const [i, { taskId }] of open.entries()) place(placed, taskId, outcomes[i]);
      failedRounds = placed.size === before ? failedRounds + 1 : 0;
      if (failedRounds > 0) await call.pause(backoffMs(contention, failedRounds, Math.random));
    }
  }, options);
  const subscriptions = tasks.flatMap(({ taskId, spec: { notify: url }, ifTaken }) => {
    const holder = placed.get(taskId);
    if (url === undefined || holder?.how !== 'joined' || ifTaken === 'refuse') return [];
    const hash = createHash('sha256').update(url).digest('hex').slice(0, SUBSCRIPTION_HASH_DIGITS);
    return [{ taskId: holder.taskId, url, hash }];
  });
  if (subscriptions.length > 0)
    await connection.run((client, request) => new TaskStore(client, layout).subscribe(subscriptions, request), options);
  return tasks.map(({ taskId }) => placed.get(taskId) as Placed);
}

function place(placed: Map<TaskId, Placed>, taskId: TaskId, outcome: UniqueOutcome | undefined): void {
  if (outcome?.kind === 'submitted') placed.set(taskId, { taskId, how: 'submitted' });
  if (outcome?.kind === 'taken') placed.set(taskId, { taskId: outcome.by, how: 'joined' });
}
