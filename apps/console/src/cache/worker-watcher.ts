import { type Backoff, backoffMs, deferred, type Logger, messageOf } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setTimeout, sleep } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import { type ChildrenEvent, ChildrenMirror } from '@reeve/recipes';
import type { Reeve } from '@reeve/sdk';
import { decodeWorkerAnnouncement, getSession, type WorkerChange } from '@reeve/sdk/following';

/** Above this rate, events are replaced by one `armed` event, and subscribers reread the workers. */
const CHANGES_PER_SECOND = 100;
const SECOND_MS = 1_000;

const backoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.2 };
const KINDS = { added: 'joined', changed: 'changed', removed: 'left' } as const;

/** A worker event. After `armed`, all changes are reported, and earlier state must be reread. */
export type WorkerEvent = WorkerChange | { readonly kind: 'armed'; readonly at: number };

export interface WorkerWatcherOptions {
  readonly reeve: Reeve;
  readonly logger: Logger;
  readonly onEvent: (news: WorkerEvent) => void;
}

/** Reports workers that join, change or leave, while there are subscribers. */
export class WorkerWatcher {
  readonly #options: WorkerWatcherOptions;
  #stopping: AbortController | undefined;
  #failures = 0;
  /** The current rate-limit window. */
  #window = { startedAt: Number.NEGATIVE_INFINITY, count: 0 };
  #rearmTimer: NodeJS.Timeout | undefined;

  constructor(options: WorkerWatcherOptions) {
    this.#options = options;
  }

  /** Idempotent. */
  start(): void {
    if (this.#stopping !== undefined) return;
    this.#stopping = new AbortController();
    void this.#follow(this.#stopping.signal);
  }

  /** Idempotent. */
  stop(): void {
    this.#stopping?.abort();
    this.#stopping = undefined;
    clearTimeout(this.#rearmTimer);
    this.#rearmTimer = undefined;
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { connection } = getSession(this.#options.reeve);
    const call = connection.call({ signal });
    while (!signal.aborted) {
      try {
        // A mirror lasts for one session. The reconnecting client supplies the next one.
        const client = await connection.repeat(call, async (live) => live);
        await this.#followSession(client, signal);
      } catch (error) {
        if (signal.aborted) break;
        this.#options.logger.warn(
          { event: 'console_workers_lost', reason: messageOf(error) },
          'lost the worker watch; retrying',
        );
        this.#failures += 1;
        await sleep(backoffMs(backoff, this.#failures, Math.random), { signal }).catch(() => {});
      }
    }
    call.dispose();
  }

  /** Follows the workers until the session ends. */
  async #followSession(client: Coordination, signal: AbortSignal): Promise<void> {
    const path = getSession(this.#options.reeve).layout.workers;
    const mirror = new ChildrenMirror(client, { path, data: 'kept' });
    const ended = deferred();
    const unsubscribe = onAbort(signal, ended.resolve);
    let isKnown = false;
    mirror.events.subscribe((event) => {
      if (event.kind === 'lost') ended.reject(event.cause);
      else if (event.kind === 'ready') {
        isKnown = true;
        this.#failures = 0;
        this.#options.onEvent({ kind: 'armed', at: Date.now() });
      } else if (event.kind !== 'stale' && isKnown) this.#emit(event);
    });
    try {
      // A failure also arrives as a `lost` event.
      mirror.start().catch(() => undefined);
      await ended.promise;
    } finally {
      unsubscribe();
      await mirror.stop();
    }
  }

  #emit(event: Extract<ChildrenEvent<'kept'>, { readonly name: string }>): void {
    const now = performance.now();
    if (now >= this.#window.startedAt + SECOND_MS) this.#window = { startedAt: now, count: 0 };
    if (this.#window.count === CHANGES_PER_SECOND) return this.#scheduleRearm(this.#window.startedAt + SECOND_MS - now);
    this.#window.count += 1;
    const announcement = event.kind === 'removed' ? {} : decodeWorkerAnnouncement(event.znode.data);
    this.#options.onEvent({ kind: KINDS[event.kind], workerId: event.name, at: Date.now(), ...announcement });
  }

  #scheduleRearm(afterMs: number): void {
    this.#rearmTimer ??= setTimeout(() => {
      this.#rearmTimer = undefined;
      this.#options.onEvent({ kind: 'armed', at: Date.now() });
    }, afterMs);
  }
}
