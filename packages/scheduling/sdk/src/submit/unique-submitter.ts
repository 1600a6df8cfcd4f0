import { type Backoff, backoffMs } from '@reeve/base';
import { type UniqueOutcome, UniqueStore, type UniqueTask } from '@reeve/task-store';
import type { Layout, TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

/** Where a submit led: to its own task, which is new or was found under its id, or to the one that had its key. */
export interface Placed {
  readonly taskId: TaskId;
  readonly how: 'submitted' | 'found' | 'joined';
}

/** The wait while others are faster again and again. */
const contention: Backoff = { baseMs: 2, factor: 2, ceilingMs: 200, jitter: 1 };

/** Submits tasks with unique keys, try after try, until each is submitted or has found its key taken. */
export async function submitUnique(
  { link, layout }: { readonly link: ReconnectingClient; readonly layout: Layout },
  tasks: readonly UniqueTask[],
  options: CallOptions,
): Promise<readonly Placed[]> {
  // Outlives a lost connection: what was decided stays decided.
  const placed = new Map<TaskId, Placed>();
  await link.run(async (client, _request, call) => {
    const store = new UniqueStore(client, layout);
    for (let inVain = 0; ; ) {
      const open = tasks.filter(({ taskId }) => !placed.has(taskId));
      if (open.length === 0) return;
      call.check();
      const outcomes = await store.submit(open, call.request);
      const before = placed.size;
      for (const [i, { taskId }] of open.entries()) place(placed, taskId, outcomes[i]);
      inVain = placed.size === before ? inVain + 1 : 0;
      if (inVain > 0) await call.pause(backoffMs(contention, inVain, Math.random));
    }
  }, options);
  return tasks.map(({ taskId }) => placed.get(taskId) as Placed);
}

function place(placed: Map<TaskId, Placed>, taskId: TaskId, outcome: UniqueOutcome | undefined): void {
  if (outcome?.kind === 'submitted') placed.set(taskId, { taskId, how: 'submitted' });
  if (outcome?.kind === 'taken') placed.set(taskId, { taskId: outcome.by, how: 'joined' });
}
