/* What the outboxes of a namespace say about an id that has no task. */
import type { Backoff } from '@reeve/base';
import { retry } from '@reeve/base/async';
import type { Coordination, RequestOptions } from '@reeve/client';
import { readOutboxes, readOutboxJoins } from '@reeve/task-store';
import { type Layout, mayHoldRowFrom, OUTBOX_REPORT_MS, type OutboxState, type TaskId, taskIdTime } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';

/** Covers the difference between the clocks of the caller and the relay. */
const CLOCK_SKEW_MS = 2_000;
/** A row counts as inserted this long after its id was made, so that an outbox without a relay delays no wait for an old id. */
const INSERT_MS_MAX = 3_600_000;
/** Short enough for a web request, and for one try of an HTTP client. */
const RELAY_WAIT_MS_MAX = 5_000;
const RELAY_POLL: Backoff = { baseMs: 25, factor: 2, ceilingMs: 250, jitter: 0.2 };

/** Whether a relay may yet submit a row with this id that was committed before `since`. */
export function mayBeRelayed(outboxes: readonly OutboxState[], taskId: TaskId, since: number): boolean {
  const insertedBy = Math.min(since, taskIdTime(taskId) + INSERT_MS_MAX) + CLOCK_SKEW_MS;
  return outboxes.some((outbox) => mayHoldRowFrom(outbox, insertedBy));
}

export function joinedRowError(taskId: TaskId, joinedTaskId: TaskId): ReeveError {
  const advice = `Use the id ${joinedTaskId}.`;
  const message = `Task ${taskId} does not exist: its outbox row has joined task ${joinedTaskId}, which held the same unique key.`;
  return new ReeveError({ code: 'task_unknown', taskId, joinedTaskId, advice }, message);
}

export function missingRowError(taskId: TaskId): ReeveError {
  const advice =
    'If this is the id of an outbox row, the row is uncommitted, rolled back or invalid; see "reeve outbox list". Otherwise the task was never submitted here, or has been deleted.';
  return new ReeveError({ code: 'task_unknown', taskId, advice }, `Task ${taskId} does not exist.`);
}

/** Returns the error for an unknown id that may be that of a row, or undefined if the namespace has no outbox. */
export async function explainUnknownRow(
  { client, layout }: { readonly client: Coordination; readonly layout: Layout },
  taskId: TaskId,
  request: RequestOptions,
): Promise<ReeveError | undefined> {
  const outboxes = await readOutboxes(client, layout, request);
  if (outboxes.length === 0) return undefined;
  const [joined] = await readOutboxJoins({ client, layout }, [taskId], request);
  if (joined !== undefined) return joinedRowError(taskId, joined);
  // The caller has no earlier time of the commit. A relay that keeps up has reported since then.
  const since = Math.max(taskIdTime(taskId), Date.now() - 2 * OUTBOX_REPORT_MS);
  if (!mayBeRelayed(outboxes, taskId, since)) return missingRowError(taskId);
  const advice =
    'If this is the id of an outbox row, the relay may not have submitted it yet: try again, or insert a signalRow(), which keeps its order. Otherwise the task was never submitted here, or has been deleted.';
  return new ReeveError(
    { code: 'task_unknown', reason: 'outbox_pending', taskId, advice },
    `Task ${taskId} does not exist.`,
  );
}

/**
 * Repeats the read of a task while its id may be that of a waiting row. After a few seconds, it rejects as `read` does.
 * The slowest read does not count towards them: it may have waited for the coordinators, without which no relay can submit.
 */
export function readOnceRelayed<T>(read: () => Promise<T>, timeoutMs = Number.POSITIVE_INFINITY): Promise<T> {
  const startedAt = performance.now();
  let slowestMs = 0;
  const timedRead = () => {
    const readAt = performance.now();
    return read().finally(() => {
      slowestMs = Math.max(slowestMs, performance.now() - readAt);
    });
  };
  return retry(timedRead, {
    backoff: RELAY_POLL,
    onError: (error, { waitMs }) => {
      // While history is down, every id without a task in the tree fails with `history_unavailable`.
      const mayBePending =
        error instanceof ReeveError &&
        (error.facts.reason === 'outbox_pending' || error.code === 'history_unavailable');
      const giveUpAt = startedAt + Math.min(timeoutMs, RELAY_WAIT_MS_MAX + slowestMs);
      if (!mayBePending || performance.now() + waitMs > giveUpAt) throw error;
    },
  });
}
