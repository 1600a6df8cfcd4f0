import type { Clock } from '@reeve/base';
import type { Coordination, Watch } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import { buckets, isTaskId, type Layout } from '@reeve/tasks';
import { PendingRuns } from './pending-runs.ts';

/** Bounds the memory during a database outage. Further statuses are found by listing, once the queue has drained. */
const PENDING_MAX = 250_000;
/** The archiver gathers runs for longer than this anyway, so it need not wake up for each. */
const EVENT_PACE_MS = 25;

export interface StatusFeedOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly clock: Clock;
  readonly cursor: number;
  readonly onStatus: () => void;
  readonly pendingMax?: number;
}

/** Finds the statuses of a namespace above a cursor: by a watch, and by listing whenever events may have been missed. */
export class StatusFeed {
  readonly pending: PendingRuns;
  readonly #options: StatusFeedOptions;
  readonly #pendingMax: number;
  readonly #stopListening: () => void;
  #watch: Watch | undefined;
  #hasMissedEvents = true;
  /** The buckets that the current listing has not reached. */
  #unlisted: string[] = [];
  #highestRead = 0;

  constructor(options: StatusFeedOptions) {
    this.#options = options;
    this.#pendingMax = options.pendingMax ?? PENDING_MAX;
    this.pending = new PendingRuns(options.cursor);
    this.#stopListening = options.client.onSession(({ to }) => {
      if (to === 'suspended') this.#hasMissedEvents = true;
    });
  }

  /** Whether `pending` holds every status that is not archived. */
  get isComplete(): boolean {
    return !this.#hasMissedEvents && this.#unlisted.length === 0;
  }

  /** Lists buckets if needed, as far as the queue has room. */
  async fill(): Promise<void> {
    const { client, layout, clock } = this.#options;
    this.#watch ??= await client.watch(layout.statuses, 'persistent_recursive', ({ type, path }) => {
      if (type === 'created') this.#onCreated(path.slice(path.lastIndexOf('/') + 1));
    });
    const hasRoom = (listed: number) => this.pending.size + listed < this.#pendingMax / 2;
    if (this.#hasMissedEvents && this.#unlisted.length === 0 && hasRoom(0)) await this.#startListing();
    let listed: string[] = [];
    const left = [...this.#unlisted];
    while (left.length > 0 && hasRoom(listed.length)) {
      const lists = await Promise.all(left.splice(0, 4).map((folder) => client.getChildren(folder)));
      listed = listed.concat(...lists);
    }
    // Oldest first, which is also the order in which retention deletes them.
    for (const name of listed.sort()) if (isTaskId(name)) this.pending.addListed(name, clock.now());
    this.#unlisted = left;
  }

  /** Call after reading statuses, with the highest czxid among them. */
  noteRead(czxid: number): void {
    this.#highestRead = Math.max(this.#highestRead, czxid);
    if (this.isComplete) this.pending.checkpoint(this.#highestRead);
  }

  async stop(): Promise<void> {
    this.#stopListening();
    await this.#watch?.close();
  }

  #onCreated(name: string): void {
    if (!isTaskId(name)) return;
    if (this.pending.size < this.#pendingMax) this.pending.add(name, this.#options.clock.now());
    else this.#hasMissedEvents = true;
    this.#options.onStatus();
  }

  /** Skips the buckets that have not changed since the cursor. */
  async #startListing(): Promise<void> {
    const { client, layout } = this.#options;
    const folders = buckets.map((bucket) => `${layout.statuses}/${bucket}`);
    this.#hasMissedEvents = false;
    try {
      // Each new connection starts with a listing, and without pacing.
      const [results] = await Promise.all([readAll(client, folders), client.paceEvents?.(EVENT_PACE_MS)]);
      this.#unlisted = folders.filter((_, at) => {
        const result = results[at];
        if (result === undefined || !('stat' in result)) return true;
        return result.stat.numChildren > 0 && result.stat.pzxid > this.pending.cursor;
      });
    } catch (error) {
      this.#hasMissedEvents = true;
      throw error;
    }
  }
}
