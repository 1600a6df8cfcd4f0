import { codeOf, eachLimited } from '@reeve/base';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { parseRetryFlags } from '@reeve/sdk-core/families/retry-errors';
import { TaskRetrier } from '@reeve/sdk-core/families/task-retrier';
import type { RetryFlags } from '@reeve/sdk-core/results/task-handle';
import type { ChangeChoice } from '@reeve/task-index';
import { existAll } from '@reeve/task-store';
import { findValue, type TaskId } from '@reeve/tasks';
import { BulkCancellation } from './bulk-cancellation.ts';
import { type ChangeOrder, toRetryOutcome } from './change-tasks.ts';
import { readQueued, slices, TASKS_PER_READ, type TaskIdSequence, toBatches } from './queued-tasks.ts';
import { RetryOrder } from './retry-order.ts';
import { TaskDeleter } from './task-deleter.ts';

const IN_FLIGHT = 16;

/** The settings of a change that decide to which tasks it applies. */
export type ChangeSettings = Pick<ChangeOrder, 'to' | 'cascade' | keyof RetryFlags>;

interface LimitOptions extends ChangeSettings {
  readonly choice: ChangeChoice;
  readonly limit: number;
  readonly signal: AbortSignal;
}

/** The tasks in the order in which a limit takes them, and a test of whether the change would apply to them. */
interface Candidates {
  readonly taskIds: Iterable<TaskId>;
  readonly findChangeable: (taskIds: readonly TaskId[]) => Promise<readonly TaskId[]>;
}

/**
 * Returns up to `limit` tasks of a change, newest first. Tasks that the change would skip or refuse do not use up the
 * limit, so that a repeated change reaches older ones. If there is room left, a retry or deletion includes them, and so
 * reports them.
 */
export async function takeLimited(
  session: ReeveSession,
  selected: TaskIdSequence,
  options: LimitOptions,
): Promise<readonly TaskId[]> {
  const { choice, limit } = options;
  const { taskIds, findChangeable } = await CANDIDATES[choice.do](session, selected, options);
  const [taken, passed]: [TaskId[], TaskId[]] = [[], []];
  const room = choice.do === 'retry' || choice.do === 'delete' ? limit : 0;
  for (const some of toBatches(taskIds, Math.min(Math.max(limit, IN_FLIGHT), TASKS_PER_READ))) {
    const changeable = new Set(await findChangeable(some));
    for (const taskId of some) {
      if (changeable.has(taskId)) taken.push(taskId);
      else if (passed.length < room) passed.push(taskId);
    }
    if (taken.length >= limit) break;
  }
  return taken.concat(passed).slice(0, limit).sort().reverse();
}

async function listRetries(
  session: ReeveSession,
  selected: TaskIdSequence,
  { signal, ...options }: LimitOptions,
): Promise<Candidates> {
  const flags = parseRetryFlags(options);
  const order = await RetryOrder.read(session, selected, { ...flags, signal });
  const retrier = new TaskRetrier(session);
  const findChangeable = async (taskIds: readonly TaskId[]) => {
    const found = new Set(taskIds.filter((taskId) => !order.isSuperseded(taskId)));
    await eachLimited([...found], IN_FLIGHT, (taskId) =>
      retrier.retry(taskId, { flags, signal }).then(
        () => undefined,
        (error) => {
          if (toRetryOutcome(codeOf(error)) === undefined) throw error;
          found.delete(taskId);
        },
      ),
    );
    return [...found];
  };
  // Otherwise the newest tasks would use up every limit for as long as they keep failing.
  return { taskIds: order.leastRecentlyRetried(), findChangeable };
}

function listCancellations(session: ReeveSession, taskIds: TaskIdSequence, options: LimitOptions): Candidates {
  const { choice, signal } = options;
  const cancellation = new BulkCancellation(session, { ...options, taskIds, queuedUntil: choice.upTo, stop: signal });
  return { taskIds: flatten(taskIds), findChangeable: (some) => cancellation.findUnrequested(some) };
}

function listMoves(session: ReeveSession, selected: TaskIdSequence, { choice, to, signal }: LimitOptions): Candidates {
  const { connection, layout } = session;
  const findChangeable = async (taskIds: readonly TaskId[]) => {
    const specs = await readQueued(session, taskIds, { queuedUntil: choice.upTo, signal });
    const elsewhere = [...specs].flatMap(([taskId, spec]) => ((findValue(spec)?.queue ?? to) === to ? [] : taskId));
    const paths = elsewhere.map((taskId) => layout.retry(taskId));
    const isAttempted = await connection.run((client, request) => existAll(client, paths, request), { signal });
    return elsewhere.filter((_, at) => !isAttempted[at]);
  };
  return { taskIds: flatten(selected), findChangeable };
}

function listRepins(session: ReeveSession, selected: TaskIdSequence, { choice, to, signal }: LimitOptions): Candidates {
  const findChangeable = async (taskIds: readonly TaskId[]) => {
    const specs = await readQueued(session, taskIds, { queuedUntil: choice.upTo, signal });
    return [...specs].flatMap(([taskId, spec]) => ((findValue(spec)?.pinnedTo ?? to) === to ? [] : taskId));
  };
  return { taskIds: flatten(selected), findChangeable };
}

function listDeletions(session: ReeveSession, selected: TaskIdSequence, { signal }: LimitOptions): Candidates {
  const deleter = new TaskDeleter(session);
  return { taskIds: flatten(selected), findChangeable: (some) => deleter.findDeletable(some, { signal }) };
}

const CANDIDATES = {
  retry: listRetries,
  cancel: listCancellations,
  move: listMoves,
  repin: listRepins,
  delete: listDeletions,
};

function* flatten(taskIds: TaskIdSequence): Iterable<TaskId> {
  for (const some of slices(taskIds)) yield* some;
}
