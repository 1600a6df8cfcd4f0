import { codeOf, eachLimited } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { RequestOptions } from '@reeve/client';
import type { Change } from '@reeve/task-index';
import { TaskChangesStore } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import { getSession } from '../connection/session-access.ts';
import type { Reeve } from '../reeve.ts';

/** Tasks that are changed between two reports of progress. */
const STEP = 200;
const IN_FLIGHT = 16;

/** What to do to tasks, how, and for whom. */
export interface ChangeOrder {
  readonly do: Change;
  /** Where tasks are moved to. */
  readonly to?: string | undefined;
  readonly perSecond?: number | undefined;
  readonly reason?: string | undefined;
  /** Who wants it. */
  readonly by: string;
}

/** The tasks of a change. */
export interface ChosenTasks {
  /** Known before the first is changed: what comes meanwhile is not among them. */
  readonly taskIds: { readonly length: number; slice(start: number, end: number): readonly TaskId[] };
  /** Those of some that are still as they were chosen: a slow change takes hours, and others go on meanwhile. */
  readonly stillFitting: (taskIds: readonly TaskId[]) => Promise<readonly TaskId[]>;
}

/** How far a change is: of `tasks` in all. */
export interface ChangeProgress {
  readonly done: number;
  /** Changed by others meanwhile. */
  readonly skipped: number;
  /** Another task has their unique key. */
  readonly failed: number;
  readonly tasks: number;
}

/** What ends a change early. */
export interface ChangeSignals {
  /** Gives up what is under way. */
  readonly signal: AbortSignal;
  /** Begins nothing more, and reports what was done. */
  readonly stop?: AbortSignal;
}

/**
 * Changes tasks, and tells how far it is. Broken off, the same order goes on: what is done is not chosen again.
 */
export async function* changeTasks(
  reeve: Reeve,
  { taskIds, stillFitting, ...order }: ChangeOrder & ChosenTasks,
  { signal, stop = signal }: ChangeSignals,
): AsyncGenerator<ChangeProgress> {
  const told = { done: 0, skipped: 0, failed: 0 };
  const { perSecond = Number.POSITIVE_INFINITY } = order;
  const size = Math.min(STEP, perSecond);
  for (let start = 0; start < taskIds.length && !stop.aborted; start += size) {
    const startedAt = performance.now();
    const chosen = taskIds.slice(start, start + size);
    const fitting = await stillFitting(chosen);
    told.skipped += chosen.length - fitting.length;
    await CHANGES[order.do]({ reeve, taskIds: fitting, order, signal, stop, told });
    yield { ...told, tasks: taskIds.length };
    const restMs = (size * 1_000) / perSecond - (performance.now() - startedAt);
    if (restMs > 0 && start + size < taskIds.length) await sleep(restMs, { signal: stop }).catch(() => {});
  }
  if (taskIds.length === 0) yield { ...told, tasks: 0 };
}

interface Step extends Required<ChangeSignals> {
  readonly reeve: Reeve;
  readonly taskIds: readonly TaskId[];
  readonly order: ChangeOrder;
  readonly told: { done: number; skipped: number; failed: number };
}

async function retryAll({ reeve, taskIds, order, signal, stop, told }: Step): Promise<void> {
  await eachLimited(taskIds, IN_FLIGHT, async (taskId) => {
    if (stop.aborted) return;
    try {
      await reeve.task(taskId).retry({ signal, by: order.by });
      told.done += 1;
    } catch (error) {
      const code = codeOf(error);
      // Somebody else was faster, or its time of retention is over.
      if (code === 'task_not_finished' || code === 'task_unknown') told.skipped += 1;
      else if (code === 'key_taken') told.failed += 1;
      else throw error;
    }
  });
}

async function cancelAll(step: Step): Promise<void> {
  const { by, reason } = step.order;
  await inStore(step, (store, request) =>
    store.cancel(step.taskIds, { ...request, by, ...(reason !== undefined && { reason }) }),
  );
}

async function moveAll(step: Step): Promise<void> {
  const { to = '' } = step.order;
  await inStore(step, (store, request) => store.move(step.taskIds, to, request));
}

async function deleteAll(step: Step): Promise<void> {
  await inStore(step, (store, request) => store.remove(step.taskIds, request));
}

type StoreWork = (store: TaskChangesStore, request: RequestOptions) => Promise<readonly TaskId[]>;

async function inStore({ reeve, taskIds, signal, told }: Step, work: StoreWork): Promise<void> {
  const { link, layout } = getSession(reeve);
  const changed = await link.runGuarded((client, request) => work(new TaskChangesStore(client, layout), request), {
    signal,
  });
  told.done += changed.length;
  told.skipped += taskIds.length - changed.length;
}

const CHANGES = { retry: retryAll, cancel: cancelAll, move: moveAll, delete: deleteAll };
