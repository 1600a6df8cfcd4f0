import { GroupCommit } from '@reeve/base';
import { type Join, JoinStore } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

/** Records the joins of one worker, one batch at a time, so that concurrent submits cannot overrun the limit on markers. */
export class JoinRecorder {
  readonly #batches: GroupCommit<Join, void>;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#batches = new GroupCommit((joins) =>
      connection.run((client, request) => new JoinStore(client, layout).record(joins, request), {}),
    );
  }

  /** A refusal must not fail a submit that has joined. The joined task then has only its own retention. */
  record(join: Join): Promise<void> {
    return this.#batches.add([join]).catch(() => undefined);
  }
}
