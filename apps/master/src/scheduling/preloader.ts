import { type Clock, type Logger, messageOf } from '@reeve/base';
import { setInterval, setTimeout } from '@reeve/base/timers';
import {
  type ClusterState,
  type PreloadedRecords,
  StandbyState,
  type TaskRecords,
  type TaskView,
} from '@reeve/scheduler';
import type { TaskSpec } from '@reeve/tasks';
import type { LimitsFollower } from './limits-follower.ts';
import type { SpecReader } from './spec-reader.ts';

const TICK_MS = 1_000;
/** With more task changes per tick, reading competes with the cluster's work. */
const BUSY_CHANGES_MIN = 1_000;
/** The pause after a read in a busy cluster, as a multiple of the read's duration. */
const BUSY_PAUSE_FACTOR = 19;

export interface PreloaderOptions {
  readonly cluster: ClusterState;
  readonly reader: SpecReader;
  readonly limitsFollower: LimitsFollower;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Reads the records of waiting tasks on a standby, so that it need not read them when it takes over. */
export class Preloader {
  readonly #options: PreloaderOptions;
  readonly #ticker = setInterval(() => this.#tick(), TICK_MS);
  /** Unless a term has left one, it is created at the first tick, so that a master that is elected at once does not scan its tasks twice. */
  #state: StandbyState | undefined;
  #scanned = Promise.resolve();
  #pause: NodeJS.Timeout | undefined;
  #isReading = false;
  #isClusterBusy = false;
  #isYielding = false;

  constructor(options: PreloaderOptions, state?: StandbyState) {
    this.#options = options;
    if (state !== undefined) this.#begin(state);
  }

  /** Resolves once the tasks that existed at first have been scanned, which takes over the records of an earlier term. */
  get scanned(): Promise<void> {
    return this.#scanned;
  }

  /** Number of waiting tasks whose specs are read, or that are in the delay index. */
  get count(): number {
    return (this.#state?.preloaded.count ?? 0) + this.#options.cluster.index.size;
  }

  /** Returns the trimmed spec of a task, if it is read and the task has not changed since. */
  findSpec(view: TaskView): TaskSpec | undefined {
    return this.#state?.preloaded.find(view)?.spec.value;
  }

  /** Starts no read until `work` ends, which then has the connection to itself. */
  async yieldTo(work: () => Promise<void>): Promise<void> {
    this.#isYielding = true;
    try {
      await work();
    } finally {
      this.#isYielding = false;
    }
  }

  /** Returns the records read so far. They are current only until the next event. */
  stop(): PreloadedRecords | undefined {
    clearInterval(this.#ticker);
    clearTimeout(this.#pause);
    const preloaded = this.#state?.preloaded;
    this.#state = undefined;
    return preloaded;
  }

  #begin(state: StandbyState): StandbyState {
    this.#state = state;
    this.#scanned = new Promise((resolve) => {
      const scan = (): unknown => (state === this.#state && state.scan() ? setImmediate(scan) : resolve());
      scan();
    });
    return state;
  }

  #tick(): void {
    const state = this.#state ?? this.#begin(new StandbyState(this.#options.cluster));
    state.loadUpcoming(this.#options.clock.now());
    this.#isClusterBusy = state.tick() >= BUSY_CHANGES_MIN;
    if (!this.#isReading) void this.#read(state);
  }

  /** Never rejects. The next tick repeats a read that failed. */
  async #read(state: StandbyState): Promise<void> {
    const { reader, limitsFollower, clock, logger } = this.#options;
    const views = this.#isYielding ? [] : state.takeUnread(reader.batchSize);
    this.#isReading = views.length > 0;
    if (!this.#isReading) return;
    const startedAt = clock.now();
    try {
      await limitsFollower.catchUp();
      const unread = views.map(({ taskId, retried }) => ({ taskId, requirements: undefined, retryUnread: retried }));
      const found = await reader.readTasks(unread);
      if (state !== this.#state) return;
      for (const [at, view] of views.entries()) state.learn(view, found[at] as TaskRecords);
      const pauseMs = this.#isClusterBusy ? (clock.now() - startedAt) * BUSY_PAUSE_FACTOR : 0;
      this.#pause = setTimeout(() => void this.#read(state), Math.max(0, Math.min(pauseMs, TICK_MS)));
    } catch (error) {
      this.#isReading = false;
      logger.debug({ reason: messageOf(error) }, 'cannot preload waiting tasks; retrying');
    }
  }
}
