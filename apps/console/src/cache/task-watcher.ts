import { type Backoff, backoffMs, type Logger, messageOf } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import { sleep } from '@reeve/base/timers';
import type { Coordination, RequestOptions, WatchedEvent } from '@reeve/client';
import type { Reeve, TaskChange, TaskId } from '@reeve/sdk';
import {
  type Bucket,
  ChangeFeed,
  getSession,
  listFolders,
  readBucketStats,
  scanAssignments,
  scanBuckets,
} from '@reeve/sdk/following';
import type { TaskIndex } from '@reeve/task-index';
import { buckets } from '@reeve/tasks';
import type { DeclaredPaths } from '../sensitive/declared-paths.ts';
import { BucketVersions } from './bucket-versions.ts';
import { TaskReader } from './task-reader.ts';

const backoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.2 };
const CATCH_UP_MS_MAX = 10_000;

export interface TaskWatcherOptions {
  readonly reeve: Reeve;
  readonly index: TaskIndex;
  readonly sensitive: DeclaredPaths;
  readonly logger: Logger;
  /** Called for each change, after the index is updated. */
  readonly onChange: (change: TaskChange) => void;
  /** Called when a task's spec changes, for example when it is moved to another queue. */
  readonly onRewritten: (taskId: TaskId) => void;
}

/**
 * Keeps the task index in sync with the coordinator. Each time the watch is armed, it lists the buckets that changed
 * unobserved. Watch events that arrive during the listing take precedence over it.
 */
export class TaskWatcher {
  readonly #options: TaskWatcherOptions;
  readonly #reader: TaskReader;
  readonly #versions: BucketVersions;
  /** Buckets with missed changes. Cleared once the comparison after the latest gap has completed. */
  readonly #staleBuckets = new Set<string>();
  readonly #stopping = new AbortController();
  /** Tasks that had a watch event during the current comparison. */
  #touched: Set<TaskId> | undefined;
  #feed: ChangeFeed | undefined;
  /** How often the watch has been armed. */
  #armings = 0;
  #comparing: Promise<void> = Promise.resolve();
  #phase: 'comparing' | 'reading' | 'following' = 'comparing';

  constructor(options: TaskWatcherOptions) {
    this.#options = options;
    const onAllRead = () => {
      if (this.#phase === 'reading') this.#phase = 'following';
    };
    this.#reader = new TaskReader({ ...options, onAllRead });
    this.#versions = new BucketVersions(getSession(options.reeve).layout);
  }

  /** `reading` while the index is incomplete. */
  get phase(): 'reading' | 'following' {
    return this.#phase === 'following' ? 'following' : 'reading';
  }

  /** Runs until `stop`. Never rejects. */
  async run(): Promise<void> {
    await Promise.all([this.#follow(), this.#reader.run(this.#stopping.signal)]);
  }

  /** Signals that the index may have unread tasks. */
  wake(): void {
    this.#reader.wake();
  }

  stop(): void {
    this.#stopping.abort();
  }

  /** Waits until the index has the tasks' states from before this call. Returns false if that takes too long. */
  async catchUp(signal: AbortSignal): Promise<boolean> {
    const { connection, layout } = getSession(this.#options.reeve);
    // The watch events of all earlier writes arrive before this reply.
    await connection.run((client, request) => client.sync(layout.root, request), { signal });
    return (await withTimeout(this.#flush(), CATCH_UP_MS_MAX)) !== TIMED_OUT;
  }

  async #flush(): Promise<void> {
    await this.#feed?.flush();
    await this.#comparing;
    await this.#reader.flush();
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stopping;
    const { connection, layout } = getSession(this.#options.reeve);
    const onRewritten = (taskId: TaskId) => {
      this.#options.index.rewritten(taskId);
      this.#options.onRewritten(taskId);
      this.#reader.wake();
    };
    const onEvent = (event: WatchedEvent) => this.#versions.count(event);
    for (let failures = 1; !signal.aborted; failures += 1) {
      try {
        this.#feed = new ChangeFeed(connection, layout, { signal, onRewritten, onEvent });
        for await (const change of this.#feed.read()) {
          if (change.kind === 'published') continue;
          failures = 1;
          this.#apply(change);
          this.#options.onChange(change);
        }
      } catch (error) {
        this.#versions.forget();
        this.#options.logger.warn(
          { event: 'console_watch_lost', reason: messageOf(error) },
          'lost the task watch; resynchronizing the index',
        );
        await sleep(backoffMs(backoff, failures, Math.random), { signal }).catch(() => {});
      }
    }
    await this.#comparing;
  }

  #apply(change: TaskChange): void {
    const { index } = this.#options;
    if (change.kind === 'armed') {
      this.#armings += 1;
      const arming = this.#armings;
      // Comparisons run one at a time.
      this.#comparing = this.#comparing.then(() => this.#compare(arming));
      return;
    }
    if (change.kind === 'progress' || change.kind === 'cancel_requested') return;
    this.#touched?.add(change.taskId);
    switch (change.kind) {
      case 'assigned':
        index.assigned(change.taskId, { workerId: change.workerId }, change.at);
        break;
      case 'finished':
        index.ended(change.taskId, change.status);
        break;
      case 'waiting':
        if (change.reason === 'submitted') index.submitted(change.taskId);
        else if (change.reason === 'released') index.released(change.taskId);
        else index.reopened(change.taskId);
    }
    this.#reader.wake();
  }

  async #compare(arming: number): Promise<void> {
    const { reeve, index, logger } = this.#options;
    const { signal } = this.#stopping;
    this.#phase = 'comparing';
    this.#touched = new Set();
    try {
      await getSession(reeve).connection.run((client, request) => this.#readNames(client, request), { signal });
      logger.debug({ tasks: index.size, bucketsListed: this.#staleBuckets.size }, 'listed all tasks');
      // The listing may be from after a later gap. Events from before that gap then overwrite it, so it must be repeated.
      void this.#feed?.flush().then(() => {
        if (arming === this.#armings) this.#staleBuckets.clear();
      });
    } catch (error) {
      if (signal.aborted) return;
      logger.warn({ event: 'console_comparison_failed', reason: messageOf(error) }, 'cannot list tasks; retrying');
      await sleep(backoff.ceilingMs, { signal }).catch(() => {});
      if (!signal.aborted) await this.#compare(arming);
    } finally {
      this.#touched = undefined;
      this.#phase = 'reading';
      this.#reader.wake();
    }
  }

  async #readNames(client: Coordination, request: RequestOptions): Promise<void> {
    const { index, reeve } = this.#options;
    const { layout } = getSession(reeve);
    const { changed, retried } = this.#versions.catchUp(await readBucketStats(client, { layout, request }));
    for (const name of changed) this.#staleBuckets.add(name);
    const names = [...this.#staleBuckets];
    index.suspect(retried);
    index.startComparison(names);
    const wasRunning = index.running();
    const running = await scanAssignments(client, { layout, request });
    for await (const bucket of scanBuckets(client, { layout, request }, names)) this.#compareBucket(bucket);
    for (const [taskId, workerId] of running)
      if (index.stateOf(taskId) === 'waiting' && !this.#isTouched(taskId)) index.assigned(taskId, { workerId }, 0);
    for (const taskId of wasRunning)
      if (!running.has(taskId) && index.stateOf(taskId) === 'running' && !this.#isTouched(taskId))
        index.released(taskId);
    const folders = buckets.map((bucket) => `${layout.retries}/${bucket}`);
    for (const taskId of (await listFolders(client, folders, request)).flat()) index.triedBefore(taskId);
    index.endComparison();
  }

  #compareBucket({ asked, finished }: Bucket): void {
    const { index } = this.#options;
    for (const taskId of asked) {
      const listedAs = finished.has(taskId) ? 'ended' : 'open';
      if (index.confirm(taskId, listedAs)) continue;
      if (listedAs === 'ended') index.endedSomehow(taskId);
      else if (!index.has(taskId) || this.#isTouched(taskId)) index.submitted(taskId);
      else index.reopened(taskId);
    }
  }

  #isTouched(taskId: TaskId): boolean {
    return this.#touched?.has(taskId) === true;
  }
}
