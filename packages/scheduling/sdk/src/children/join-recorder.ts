import { GroupCommit } from '@reeve/base';
import { type Join, JoinStore } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

/** Records the joins of one worker, one batch at a time, so that concurrent submits cannot overrun the limit on markers. */
export class JoinRecorder {
  readonly #batches: GroupCommit<Join, ReadonlySet<Join>>;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#batches = new GroupCommit(async (joins) => {
      const isRecorded = await connection.run(
        (client, request) => new JoinStore(client, layout).record(joins, request),
        {},
      );
      return new Set(joins.filter((_, at) => isRecorded[at]));
    });
  }

  /** Returns whether the join is recorded. A refusal, as by a full coordinator, must not fail a submit that has joined. */
  record(join: Join): Promise<boolean> {
    return this.#batches.add([join]).then(
      (recorded) => recorded.has(join),
      () => false,
    );
  }
}
