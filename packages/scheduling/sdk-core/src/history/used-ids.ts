import { codeOf } from '@reeve/base';
import type { ArchivedRun } from '@reeve/task-index';
import { listHorizonPaths, mayBeArchived, readOutlines, toHorizon } from '@reeve/task-store';
import { type Layout, type TaskId, taskIdTime } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { ReeveError } from '../reeve-error.ts';
import { HistoryClient } from './history-client.ts';

/** Within this time of its id, a task cannot finish, be archived and be pushed out of the retention by later tasks. */
const NEW_ID_MS = 1_000;

/** The tasks that already have some ids. */
export interface UsedIds {
  /** Those in the tree. */
  readonly live: ReadonlySet<TaskId>;
  readonly archived: ReadonlyMap<TaskId, ArchivedRun>;
}

/** Whether an id was generated just now, as the HTTP clients do for each submit. The tree alone then shows whether it is used. */
export function isNewId(taskId: TaskId, now: number): boolean {
  return Math.abs(now - taskIdTime(taskId)) < NEW_ID_MS;
}

/** Finds the tasks behind ids that a caller has chosen, including those that retention has deleted. */
export class UsedIdFinder {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #history: HistoryClient;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
    this.#history = new HistoryClient(connection, layout);
  }

  /**
   * Costs one read from the coordinator, and queries history only for the ids behind its horizon. Returns undefined if
   * the namespace has no history.
   *
   * @throws ReeveError `history_unavailable`
   */
  async find(taskIds: readonly TaskId[], { signal, timeoutMs }: CallOptions = {}): Promise<UsedIds | undefined> {
    const [layout, options] = [this.#layout, { signal, timeoutMs }];
    const paths = [...taskIds.map((taskId) => layout.task(taskId)), ...listHorizonPaths(layout.root)];
    const results = await this.#connection.run((client, request) => readOutlines(client, paths, request), options);
    const [horizon, now] = [toHorizon(results.slice(taskIds.length)), Date.now()];
    if (horizon === undefined) return undefined;
    const live = new Set(taskIds.filter((_, at) => results[at]?.ok));
    const old = taskIds.filter((taskId) => !live.has(taskId) && mayBeArchived(taskId, { horizon, now }));
    try {
      return { live, archived: await this.#history.get(old, options) };
    } catch (cause) {
      if (codeOf(cause) !== 'history_unavailable') throw cause;
      const advice =
        'Repeat the call once "reeve history status" reports a running process. If this cluster has no history, run "reeve history disable".';
      const message = `Task history is unavailable, so it is unknown whether task ${old[0]} has already run.`;
      throw new ReeveError({ code: 'history_unavailable', advice }, message, { cause });
    }
  }
}
