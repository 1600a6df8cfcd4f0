import { type Backoff, backoffMs, deferred, type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Reeve } from '@reeve/sdk';
import { readUnread } from '@reeve/sdk/changing';
import { getSession } from '@reeve/sdk/following';
import type { TaskIndex, UnreadTask } from '@reeve/task-index';

/** How many tasks are read together. */
const BATCH = 500;
/** Changes that come close together are read together, milliseconds. */
const GATHER_MS = 50;
/** The most that it rests between two batches, milliseconds. */
const REST_MS_MAX = 250;

const backoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.2 };

/** What a reader reads, and into what. */
interface ReaderOptions {
  readonly reeve: Reeve;
  readonly index: TaskIndex;
  readonly logger: Logger;
  /** Called when there is nothing left to read. */
  readonly onAllRead: () => void;
}

/**
 * The coordinator has others to serve: a reader rests for as long as a batch took. But one that took long has waited for a
 * coordinator that was away, and people wait for what has happened since.
 */
export function restMsAfter(tookMs: number): number {
  return Math.min(tookMs, REST_MS_MAX);
}

/** Reads what an index does not know yet, the newest tasks first; when there is nothing else, what it suspects. */
export class TaskReader {
  readonly #reeve: Reeve;
  readonly #index: TaskIndex;
  readonly #logger: Logger;
  readonly #onAllRead: () => void;
  #wake = deferred();

  constructor({ reeve, index, logger, onAllRead }: ReaderOptions) {
    this.#reeve = reeve;
    this.#index = index;
    this.#logger = logger;
    this.#onAllRead = onAllRead;
  }

  /** There may be something to read. */
  wake(): void {
    this.#wake.resolve();
  }

  /** Reads until `signal` fires. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => this.wake(), { once: true });
    for (let failures = 1; !signal.aborted; ) {
      await this.#wake.promise;
      this.#wake = deferred();
      await sleep(GATHER_MS, { signal }).catch(() => {});
      try {
        await this.#readAll(signal);
        failures = 1;
        this.#onAllRead();
        if (this.#index.recheck(BATCH) > 0) this.wake();
      } catch (error) {
        if (signal.aborted) return;
        this.#logger.warn(
          { event: 'console_read_failed', reason: messageOf(error) },
          'cannot read tasks; trying again',
        );
        await sleep(backoffMs(backoff, failures, Math.random), { signal }).catch(() => {});
        failures += 1;
        this.wake();
      }
    }
  }

  async #readAll(signal: AbortSignal): Promise<void> {
    for (let unread = this.#index.takeUnread(BATCH); unread.length > 0; unread = this.#index.takeUnread(BATCH)) {
      const startedAt = performance.now();
      try {
        await this.#read(unread, signal);
      } catch (error) {
        this.#index.putBack(unread);
        throw error;
      }
      if (unread.length === BATCH) await sleep(restMsAfter(performance.now() - startedAt), { signal });
    }
  }

  async #read(unread: readonly UnreadTask[], signal: AbortSignal): Promise<void> {
    const { link, layout } = getSession(this.#reeve);
    const index = this.#index;
    await link.run((client, request) => readUnread(client, { index, unread, layout, request }), { signal });
  }
}
