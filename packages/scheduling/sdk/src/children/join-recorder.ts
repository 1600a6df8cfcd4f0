import { type Join, JoinStore } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

interface Batch {
  readonly joins: Join[];
  readonly written: Promise<readonly boolean[]>;
}

/** Records the joins of one worker, one batch at a time, so that concurrent submits cannot overrun the limit on markers. */
export class JoinRecorder {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  #next: Batch | undefined;
  #last: Promise<unknown> = Promise.resolve();

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /** Returns whether the join is recorded. A refusal, as by a full coordinator, must not fail a submit that has joined. */
  async record(join: Join): Promise<boolean> {
    this.#next ??= this.#openBatch();
    const at = this.#next.joins.push(join) - 1;
    return (await this.#next.written)[at] === true;
  }

  #openBatch(): Batch {
    const joins: Join[] = [];
    const write = () => {
      this.#next = undefined;
      return this.#connection.run((client, request) => new JoinStore(client, this.#layout).record(joins, request), {});
    };
    const written = this.#last.then(write).catch(() => []);
    this.#last = written;
    return { joins, written };
  }
}
