import { type Backoff, backoffMs, deferred, type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { Reeve } from '@reeve/sdk';
import { readUnread } from '@reeve/sdk/changing';
import { getSession } from '@reeve/sdk/following';
import type { TaskIndex, UnreadTask } from '@reeve/task-index';
import { countTasksPerRead } from '@reeve/task-store';
import type { DeclaredPaths } from '../sensitive/declared-paths.ts';

/** Tasks per read. */
const BATCH_SIZE = 500;
/** Changes within this time are read in one batch. */
const BATCH_DELAY_MS = 50;
/** Maximum pause between batches. */
const REST_MS_MAX = 250;

const backoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.2 };

interface ReaderOptions {
  readonly reeve: Reeve;
  readonly index: TaskIndex;
  readonly sensitive: DeclaredPaths;
  readonly logger: Logger;
  /** Called when no unread task is left. */
  readonly onAllRead: () => void;
}

/**
 * Pauses as long as the batch took, to leave the coordinator time for other clients. The pause is capped: a very slow
 * batch means an outage, after which the index should catch up quickly.
 */
export function restMsAfter(tookMs: number): number {
  return Math.min(tookMs, REST_MS_MAX);
}

/** Reads the tasks that the index lacks, newest first. It fills up each batch with entries that may be stale. */
export class TaskReader {
  readonly #options: ReaderOptions;
  /** The pending calls of `flush`, oldest first. */
  readonly #flushes: (() => void)[] = [];
  #wake = deferred();

  constructor(options: ReaderOptions) {
    this.#options = options;
  }

  /** Signals that there may be unread tasks. */
  wake(): void {
    this.#wake.resolve();
  }

  /** Resolves when the tasks that are unread or may be stale now have been read. */
  flush(): Promise<void> {
    this.wake();
    return new Promise((resolve) => this.#flushes.push(resolve));
  }

  /** Reads until `signal` fires. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => this.wake(), { once: true });
    for (let failures = 1; !signal.aborted;) {
      await this.#wake.promise;
      this.#wake = deferred();
      await sleep(BATCH_DELAY_MS, { signal }).catch(() => {});
      try {
        await this.#readAll(signal);
        failures = 1;
      } catch (error) {
        if (signal.aborted) return;
        this.#options.logger.warn(
          { event: 'console_read_failed', reason: messageOf(error) },
          'cannot read tasks; retrying',
        );
        await sleep(backoffMs(backoff, failures, Math.random), { signal }).catch(() => {});
        failures += 1;
        this.wake();
      }
    }
  }

  async #readAll(signal: AbortSignal): Promise<void> {
    const { index, onAllRead } = this.#options;
    for (;;) {
      if (index.unreadTasks === 0) onAllRead();
      const room = BATCH_SIZE - index.unreadTasks;
      const isFull = index.recheck(room) >= room;
      const [flushes, unread] = [this.#flushes.length, index.takeUnread(BATCH_SIZE)];
      const startedAt = performance.now();
      try {
        if (unread.length > 0) await this.#read(unread, signal);
      } catch (error) {
        index.putBack(unread);
        throw error;
      }
      // Under load there are always new tasks, but a batch with room to spare has taken all earlier ones.
      if (isFull) await sleep(restMsAfter(performance.now() - startedAt), { signal });
      else for (const resolve of this.#flushes.splice(0, flushes)) resolve();
      if (unread.length === 0) return;
    }
  }

  async #read(unread: readonly UnreadTask[], signal: AbortSignal): Promise<void> {
    const { reeve, index, sensitive } = this.#options;
    const { connection, layout } = getSession(reeve);
    // Wait for the sensitive paths, so that no payload enters the index unmasked.
    await sensitive.current();
    for (let at = 0; at < unread.length;) {
      const readNext = async (client: Coordination, request: RequestOptions) => {
        const some = unread.slice(at, at + countTasksPerRead(client, layout.tasks, layout.statuses));
        await readUnread(client, { index, unread: some, layout, request, isSearched: true });
        return some.length;
      };
      at += await connection.run(readNext, { signal });
    }
  }
}
