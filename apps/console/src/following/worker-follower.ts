import { type Backoff, backoffMs, deferred, type Logger, messageOf } from '@reeve/base';
import { setTimeout, sleep } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import { type ChildrenEvent, ChildrenMirror } from '@reeve/recipes';
import type { Reeve } from '@reeve/sdk';
import { decodeWorkerAnnouncement, getSession, type WorkerChange } from '@reeve/sdk/following';

/** More are not told one by one: who listens reads all again. */
const CHANGES_PER_SECOND = 100;
const SECOND_MS = 1_000;

const backoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.2 };
const KINDS = { added: 'joined', changed: 'changed', removed: 'left' } as const;

/** What is told of workers. `armed`: from here on all is; what was before is to be read again. */
export type WorkerNews = WorkerChange | { readonly kind: 'armed'; readonly at: number };

/** Who follows workers for whom. */
export interface WorkerFollowerOptions {
  readonly reeve: Reeve;
  readonly logger: Logger;
  readonly onNews: (news: WorkerNews) => void;
}

/** Tells who comes, changes and goes among the workers, while somebody wants to know. */
export class WorkerFollower {
  readonly #options: WorkerFollowerOptions;
  #stopping: AbortController | undefined;
  #failures = 0;
  /** The second in which changes are counted, and how many were told in it. */
  #second = { startedAt: Number.NEGATIVE_INFINITY, told: 0 };
  #armingAgain: NodeJS.Timeout | undefined;

  constructor(options: WorkerFollowerOptions) {
    this.#options = options;
  }

  /** Somebody wants to know. Idempotent. */
  start(): void {
    if (this.#stopping !== undefined) return;
    this.#stopping = new AbortController();
    void this.#follow(this.#stopping.signal);
  }

  /** Nobody wants to know any more. Idempotent. */
  stop(): void {
    this.#stopping?.abort();
    this.#stopping = undefined;
    clearTimeout(this.#armingAgain);
    this.#armingAgain = undefined;
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { link } = getSession(this.#options.reeve);
    const call = link.call({ signal });
    while (!signal.aborted) {
      try {
        // A mirror lasts as long as its session; the next one is the link's to make.
        const client = await link.repeat(call, async (live) => live);
        await this.#followOn(client, signal);
      } catch (error) {
        if (signal.aborted) break;
        this.#options.logger.warn(
          { event: 'console_workers_lost', reason: messageOf(error) },
          'lost track of the workers; following them anew',
        );
        this.#failures += 1;
        await sleep(backoffMs(backoff, this.#failures, Math.random), { signal }).catch(() => {});
      }
    }
    call.dispose();
  }

  /** Follows as long as the session lasts. */
  async #followOn(client: Coordination, signal: AbortSignal): Promise<void> {
    const path = getSession(this.#options.reeve).layout.workers;
    const mirror = new ChildrenMirror(client, { path, data: 'kept' });
    const over = deferred();
    const stop = () => over.resolve();
    signal.addEventListener('abort', stop, { once: true });
    let isKnown = false;
    mirror.events.subscribe((event) => {
      if (event.kind === 'lost') over.reject(event.cause);
      else if (event.kind === 'ready') {
        isKnown = true;
        this.#failures = 0;
        this.#options.onNews({ kind: 'armed', at: Date.now() });
      } else if (event.kind !== 'stale' && isKnown) this.#tell(event);
    });
    try {
      // What it fails with, `lost` has told.
      mirror.start().catch(() => undefined);
      await over.promise;
    } finally {
      signal.removeEventListener('abort', stop);
      await mirror.stop();
    }
  }

  #tell(event: Extract<ChildrenEvent<'kept'>, { readonly name: string }>): void {
    const now = performance.now();
    if (now >= this.#second.startedAt + SECOND_MS) this.#second = { startedAt: now, told: 0 };
    if (this.#second.told === CHANGES_PER_SECOND) return this.#armAgain(this.#second.startedAt + SECOND_MS - now);
    this.#second.told += 1;
    const said = event.kind === 'removed' ? {} : decodeWorkerAnnouncement(event.znode.data);
    this.#options.onNews({ kind: KINDS[event.kind], workerId: event.name, at: Date.now(), ...said });
  }

  #armAgain(afterMs: number): void {
    this.#armingAgain ??= setTimeout(() => {
      this.#armingAgain = undefined;
      this.#options.onNews({ kind: 'armed', at: Date.now() });
    }, afterMs);
  }
}
