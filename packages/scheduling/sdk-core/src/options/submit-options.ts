import type { Outcome, ResourceAmounts, Tags } from '@reeve/tasks';
import type { UniqueOptions } from '../submit/unique-options.ts';

/** A number of milliseconds, or a string such as `'500ms'`, `'30s'`, `'5min'`, `'1h 30m'` or `'2w'`. */
export type Duration = number | string;

/** Collapses submits in quick succession into one run with the last payload. */
export interface DebounceOptions {
  /** Submits for the same handler with this key replace each other. At most 512 bytes. */
  readonly key: string;
  /** The task starts once no newer one has been submitted for this long. */
  readonly wait: Duration;
  /** The task starts at most this long after the first submit that it replaces. Default: no limit. */
  readonly maxWait?: Duration;
}

/** The task options under their canonical names. Each has a row in `TASK_OPTIONS`. */
export interface TaskOptions {
  /** The task id, from `newTaskId()`. Submitting an id again has no effect while the task is retained. Default: a new id. */
  readonly id?: string;
  /** The queue: up to 128 letters, digits, `.`, `_` and `-`. Default: `default`. */
  readonly queue?: string;
  /** From -1000 to 1000; a higher priority starts first. Default: 0. */
  readonly priority?: number;
  /** A tenant, such as `acme`, of up to 128 characters. Tenants share the slots by weight. Child tasks inherit it. */
  readonly fairnessKey?: string;
  /** `delay` in milliseconds. */
  readonly delayMs?: number;
  /** The earliest start: a `Date`, milliseconds since the epoch, or ISO 8601 with an offset. A past time starts at once. */
  readonly runAt?: Date | number | string;
  /** `timeout` in milliseconds. */
  readonly timeoutMs?: number;
  /**
   * How long to keep the task after it finishes: one duration, or one per outcome, such as `{ succeeded: 0, failed: '3d' }`.
   * It only shortens the retention of the coordinators, history and logs, to no less than 30 seconds.
   */
  readonly retain?: Duration | { readonly [Name in Outcome]?: Duration };
  /** `startWithin` in milliseconds. */
  readonly startWithinMs?: number;
  /** `deadline` in milliseconds. */
  readonly deadlineMs?: number;
  /** The number of retries after a failure, up to 1000. Default: the handler's, or 0. */
  readonly retries?: number;
  /** `backoff` in milliseconds. */
  readonly backoffMs?: number;
  /** `backoffMax` in milliseconds. */
  readonly backoffMaxMs?: number;
  /** `'once'` is the same as `once: true`. */
  readonly repeat?: 'repeatable' | 'once';
  /**
   * Up to 4 concurrency keys of the form `family:value`, such as `customer:42`. The setting `limits/<family>/atOnce` limits
   * how many tasks with the same key run concurrently. Tasks with the same `serial:` key run one at a time, in order.
   */
  readonly keys?: readonly string[];
  /**
   * Keeps the task's place under its `serial:` key while it waits for a retry or after `RetryAfter`. With false, later tasks
   * with that key pass it meanwhile. Default: true if the task has such a key.
   */
  readonly keepOrder?: boolean;
  /** Paths that the console masks in this task, such as `['card', 'user.email']`, besides those of its handler. */
  readonly sensitive?: readonly string[];
  /** The key that encrypts the task and its children. Default: that of its parent, or else the connection's `keyId`. */
  readonly encryptionKeyId?: string;
  /**
   * What each start of the task takes from the rate limit of a key, by key or family: `{ 'llm:acme': 1800 }`. Each name must
   * match one of `keys`. Default: 1.
   */
  readonly cost?: Readonly<Record<string, number>>;
  /** A deduplication key, such as `invoice-42`: at most one unfinished task has it. */
  readonly unique?: UniqueOptions | string;
  /** Debounces by key: the last payload always runs, and two runs of a key never overlap. */
  readonly debounce?: DebounceOptions;
  /** Up to 8 labels that the worker must have, such as `{ zone: 'a' }`. */
  readonly on?: Readonly<Record<string, string>>;
  /** `memory` in MiB. */
  readonly memoryMb?: number;
  /** Up to 8 counted resources that the task holds while it runs, such as `{ cpu: 4, memory: '16G', gpu: 1 }`. */
  readonly needs?: ResourceAmounts;
  /**
   * Runs the task once per shard, up to 10,000. Each run reads its part from `context.shard`. The result is the list of their
   * results.
   */
  readonly shards?: number;
  /** Runs only this one shard, for example to rerun it with another payload. `index` counts from 0. */
  readonly shard?: { readonly index: number; readonly count: number };
  /** Runs the task once on each host that has a suitable worker. The result maps the hosts to their outcomes. */
  readonly eachHost?: boolean;
  /** With `shards` or `eachHost`: the maximum number of concurrent runs. Default: 100 shards, or all hosts. */
  readonly parallel?: number;
  /** Up to 16 searchable tags, such as `{ customer: '42' }`. Child tasks inherit them. */
  readonly tags?: Tags;
  /** The URL of a signed webhook that a console calls when the task finishes. */
  readonly notify?: string;
  /** The id of the task that this one is an edited rerun of. The console links the two. */
  readonly retryOf?: string;
  /** With OpenTelemetry: `link` (default) links the spans of attempts to the submitting span; `child` nests them in it. */
  readonly trace?: 'link' | 'child';
}

/** The spellings that the CLI flags and files use. Each stands for one of `TaskOptions`. */
export interface TaskOptionAliases {
  /** The time before the task can start. Default: none. */
  readonly delay?: Duration;
  /** The timeout of each attempt. Default: none. */
  readonly timeout?: Duration;
  /** The task ends as `expired` unless it starts within this time after it is due. Default: no limit. */
  readonly startWithin?: Duration;
  /** The task is cancelled unless it finishes within this time after it is due, including all waits and retries. */
  readonly deadline?: Duration;
  /** The delay before the first retry; it doubles with each retry. Default: 1 second. */
  readonly backoff?: Duration;
  /** The maximum delay between retries. Default: 1 minute, or `backoff` if that is longer. */
  readonly backoffMax?: Duration;
  /** Runs the task at most once: it has no retries, and ends as `lost` if its worker dies. */
  readonly once?: boolean;
  /** The memory that the worker must offer per task: MiB, or a string such as `'2G'`. */
  readonly memory?: number | string;
}

/** When, where and how often a task runs. */
export interface SubmitOptions extends TaskOptions, TaskOptionAliases {}

/** The task options that a handler can set for all of its tasks. */
export type HandlerDefaults = Omit<SubmitOptions, 'id' | 'runAt' | 'retryOf' | 'shard' | 'encryptionKeyId'>;

/** Options that describe a single submit, so a schedule cannot set them. */
export type SubmitOnlyOption = 'id' | 'delayMs' | 'delay' | 'runAt' | 'retryOf' | 'shard' | 'trace';

/** Options that a workflow sets on its steps, not on itself. */
export type RetryOption = 'retries' | 'backoffMs' | 'backoff' | 'backoffMaxMs' | 'backoffMax' | 'repeat' | 'once';

/** The result of a task with `eachHost`, by host. */
export interface HostResults<Result = unknown> {
  readonly [host: string]: {
    /** `skipped`: the host's workers were draining. */
    readonly outcome: 'succeeded' | 'skipped';
    readonly taskId?: string;
    /** Omitted if the results of all hosts together exceed the size limit of a result. */
    readonly result?: Result;
  };
}
