import { FAILING_TASKS_MIN, type HandlerFailures } from '@reeve/tasks';

/** The window has the attempts of the minute before the latest one, and earlier ones until they are this many. */
const WINDOW_MS = 60_000;
const ATTEMPTS_MIN = 20;
/** Successes are known at once and failures only after a read, so the order within a bucket means nothing. */
const BUCKET_MS = 10_000;
/** A handler has recovered after this many successes in a row, if its last failure is older than `WINDOW_MS`. */
const RECOVERY_SUCCESSES = 3;
/** A lost task stays listed for this long, so that every scrape interval sees it. */
const LOST_MS = 10 * 60_000;

export interface Failure {
  readonly taskId: string;
  readonly kind: 'failed' | 'lost' | 'retried';
  readonly error: string;
  readonly at: number;
  readonly retryAt?: number;
}

interface Bucket {
  readonly at: number;
  succeeded: number;
  failed: number;
  retried: number;
  /** The time of its first failure. */
  firstAt: number;
  /** At most `FAILING_TASKS_MIN` of the tasks that failed. */
  readonly taskIds: string[];
}

type Latest = Pick<HandlerFailures, 'lastAt' | 'error' | 'retryAt' | 'lostAt'>;

/** The recent attempts of one handler: a minute's worth for a busy one, and as far back as needed for a rare one. */
export class AttemptWindow {
  #buckets: Bucket[] = [];
  #latest: Latest | undefined;
  #streak = 0;
  #streakSince = 0;
  /** Since the last failure. */
  #successes = 0;

  static from(failures: HandlerFailures): AttemptWindow {
    const { succeeded, failed, retried, tasks, firstAt, lastAt, error, retryAt, lostAt } = failures;
    const window = new AttemptWindow();
    const taskIds = Array.from({ length: Math.min(tasks, FAILING_TASKS_MIN) }, (_, at) => `inherited-${at}`);
    window.#buckets = [{ at: lastAt, succeeded, failed, retried, firstAt, taskIds }];
    window.#latest = { lastAt, error, retryAt, lostAt };
    window.#streak = failures.streak;
    window.#streakSince = failures.streakSince;
    return window;
  }

  /** The time of the last failure, or 0. */
  get failedAt(): number {
    return this.#latest?.lastAt ?? 0;
  }

  addSuccess(now: number): void {
    this.#findBucket(now).succeeded += 1;
    this.#streak = 0;
    this.#successes += 1;
  }

  addFailure({ taskId, kind, error, at, retryAt = 0 }: Failure): void {
    if (this.#hasRecovered(at)) this.#forgetFailures();
    const bucket = this.#findBucket(at);
    bucket[kind === 'retried' ? 'retried' : 'failed'] += 1;
    bucket.firstAt = Math.min(bucket.firstAt, at);
    if (bucket.taskIds.length < FAILING_TASKS_MIN && !bucket.taskIds.includes(taskId)) bucket.taskIds.push(taskId);
    if (this.#streak === 0) this.#streakSince = at;
    this.#streak += 1;
    this.#successes = 0;
    const lostAt = kind === 'lost' ? at : this.#latest?.lostAt;
    this.#latest = { lastAt: at, error, retryAt: Math.max(retryAt, this.#latest?.retryAt ?? 0), lostAt };
  }

  /** Returns undefined if the handler is well. */
  summarize(handler: string, now: number): HandlerFailures | undefined {
    if (this.#latest === undefined) return undefined;
    const { lastAt, lostAt = -Infinity } = this.#latest;
    const hasRecovered = this.#hasRecovered(now);
    if (hasRecovered && now - lostAt > LOST_MS) return undefined;
    const buckets = hasRecovered ? [] : this.#buckets;
    const sum = (field: 'succeeded' | 'failed' | 'retried') => buckets.reduce((all, one) => all + one[field], 0);
    return {
      handler,
      succeeded: sum('succeeded'),
      failed: sum('failed'),
      retried: sum('retried'),
      tasks: Math.min(FAILING_TASKS_MIN, new Set(buckets.flatMap(({ taskIds }) => taskIds)).size),
      firstAt: Math.min(lastAt, ...buckets.map(({ firstAt }) => firstAt)),
      streak: this.#streak,
      streakSince: this.#streakSince,
      ...this.#latest,
    };
  }

  #hasRecovered(now: number): boolean {
    return this.#successes >= RECOVERY_SUCCESSES && now - this.failedAt > WINDOW_MS;
  }

  #forgetFailures(): void {
    this.#buckets = this.#buckets.map(({ at, succeeded }) => ({ ...createBucket(at), succeeded }));
    this.#latest &&= { ...this.#latest, retryAt: 0 };
  }

  #findBucket(now: number): Bucket {
    const last = this.#buckets.at(-1);
    if (last !== undefined && now - last.at < BUCKET_MS) return last;
    let attempts = 0;
    const isExpired = ({ at, succeeded, failed, retried }: Bucket) => {
      const isCovered = attempts >= ATTEMPTS_MIN;
      attempts += succeeded + failed + retried;
      return isCovered && now - at > WINDOW_MS;
    };
    const bucket = createBucket(now);
    this.#buckets = [...this.#buckets.slice(this.#buckets.findLastIndex(isExpired) + 1), bucket];
    return bucket;
  }
}

function createBucket(at: number): Bucket {
  return { at, succeeded: 0, failed: 0, retried: 0, firstAt: Infinity, taskIds: [] };
}
