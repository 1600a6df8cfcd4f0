/* The spec of a task: what was submitted. */
import type { UniqueKey } from '../deduplication/unique-key.ts';
import type { Tags } from '../names/tags.ts';
import type { BlobReference } from './blob-reference.ts';
import type { TaskId } from './task-id.ts';
import type { RetainTimes } from './task-status.ts';

/**
 * What a task runs: a handler that a worker has loaded, or a command. A command uses no shell unless `shell` is set.
 */
export type Work =
  | {
      readonly kind: 'handler';
      readonly handler: string;
      readonly payload: unknown;
      /** Replaces a large payload, which is then null. Of a workflow, it replaces only the input. */
      readonly payloadBlob?: BlobReference;
    }
  | {
      readonly kind: 'command';
      readonly argv: readonly string[];
      readonly cwd?: string;
      readonly env?: Readonly<Record<string, string>>;
      /** A command line for `/bin/sh -c`. `argv` becomes its `$0 $1 …`. */
      readonly shell?: string;
    };

/** A task to submit. */
export interface NewTask {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
}

/** How failed attempts are retried. */
export interface RetryPolicy {
  /** Maximum number of attempts, including the first. At least 1. */
  readonly attemptsMax: number;
  /** The wait after the first failure, in milliseconds. It doubles with each further failure, with jitter. */
  readonly backoffMs: number;
  /** The maximum wait, in milliseconds. */
  readonly backoffMaxMs: number;
}

/** The options that a worker can take from a handler's defaults. */
export type DefaultableOption = 'retries' | 'backoffMs' | 'backoffMaxMs' | 'timeoutMs';

/** A span in W3C Trace Context format. */
export interface TraceContext {
  readonly traceparent: string;
  readonly tracestate?: string;
  /** `child` makes attempt spans children of this span. Otherwise they link to it. */
  readonly as?: 'child';
}

/** The schedule tick that a task runs for. */
export interface ScheduleTick {
  readonly name: string;
  /** The scheduled time in milliseconds since the epoch, not the actual start time. */
  readonly at: number;
  /** The `at` of the schedule's previous task. For the first task and in a backfill, the preceding scheduled time. */
  readonly previousAt?: number;
  /** How long after the scheduled time it was submitted. */
  readonly lateMs: number;
  /** Number of missed ticks that this run also covers. */
  readonly missed: number;
  readonly reason: 'tick' | 'run' | 'backfill';
}

/** Amounts of counted resources by name, such as `{ cpu: 4, memory: 16384 }`. Sizes are in MiB. */
export type Resources = Readonly<Record<string, number>>;

/** The ids of a worker's devices by resource name, such as `{ gpu: ['0', '1'] }`. */
export type Devices = Readonly<Record<string, readonly string[]>>;

/** One part of a sharded task. */
export interface Shard {
  /** From 0 to `count` - 1. */
  readonly index: number;
  readonly count: number;
}

/** A write of a spec that does not restart the task's deadlines. */
export interface QuietWrite {
  /** The version that the write gave the task's znode. */
  readonly version: number;
  /** The time of the last other write, from which the deadlines keep counting. */
  readonly previousWriteAt: number;
}

/** The task spec, stored in the znode `tasks/<bucket>/<taskId>`. Only manual changes, a handler's defaults, restarts and pins rewrite it. */
export interface TaskSpec {
  readonly work: Work;
  /** The queue name: up to 128 letters, digits, `.`, `_` and `-`. Default: `default`. */
  readonly queue: string;
  /** From -1000 to 1000. Higher priorities start first among a worker's queues. Default: 0. */
  readonly priority: number;
  /**
   * The earliest start time in milliseconds since the epoch, or 0 for no delay. Like `submittedAt`, it is written on
   * the submitter's clock. Readers convert it to the coordinators' clock, so only the difference between the two
   * matters.
   */
  readonly notBefore: number;
  /** Set if `notBefore` was given as a point in time, which readers do not convert. */
  readonly isAbsolute?: true;
  /** The time limit of one attempt in milliseconds, or 0 for none. */
  readonly timeoutMs: number;
  readonly retry: RetryPolicy;
  /**
   * The options that the submitter set to their built-in default, such as `retries: 0`. A handler's defaults replace
   * only built-in defaults that are not listed here.
   */
  readonly explicit?: readonly string[];
  /** `once` makes it an at-most-once task (invariant I5). It finishes as `lost` if its outcome is unknown. */
  readonly repeat: 'repeatable' | 'once';
  /** Set by the primary if `repeat` is `once` because of the handler's default. It describes the write that set it. */
  readonly handlerOnce?: QuietWrite;
  /** The last write with which the primary stored defaults of its handler, and all fields that it has set that way. */
  readonly defaultsWrite?: QuietWrite & { readonly fields: readonly string[] };
  /** The release whose workers alone run it. */
  readonly pinnedTo?: string;
  /** The last write that changed `pinnedTo`. */
  readonly pinWrite?: QuietWrite;
  /** Present once its durable handler has restarted it. `work` then has the payload of the latest restart. */
  readonly restarted?: {
    /** The number of restarts. */
    readonly count: number;
    /** The time of the latest, on the coordinators' clock. */
    readonly at: number;
    /** The number from which that run's idempotency keys and child ids derive. */
    readonly firstRun: number;
    /** The version that the restart gave the task's znode. */
    readonly version: number;
    /** The time from which the deadline keeps counting. */
    readonly dueAt: number;
  };
  /** Up to 4 concurrency keys, each `family:value`. */
  readonly keys?: readonly string[];
  /** It holds its serial keys while it waits for a retry or after a deferral, so that later tasks do not pass it. */
  readonly keepOrder?: true;
  /** What each start takes from the rate limit of a key, by key or family. Default: 1. */
  readonly cost?: Readonly<Record<string, number>>;
  /** Up to 8 labels that its worker must have. */
  readonly on?: Readonly<Record<string, string>>;
  /** The memory per task that its worker must offer, in MiB. */
  readonly memoryMb?: number;
  /** The resources that it holds on its worker while it runs. */
  readonly needs?: Resources;
  /** It expires unless its first attempt starts within this time after it is due. */
  readonly startWithinMs?: number;
  /** It is cancelled unless it finishes within this time after it is due. */
  readonly deadlineMs?: number;
  /** How long it is kept after it finishes, unless the cluster's retention is shorter. */
  readonly retainMs?: RetainTimes;
  /** Set if `retainMs` is that of its parent. The default of its own handler then comes first. */
  readonly inheritsRetain?: true;
  /** Its part of a sharded task. */
  readonly shard?: Shard;
  /** The tenant that it belongs to. Tenants with waiting tasks share the slots by weight. */
  readonly fairnessKey?: string;
  /** Up to 16 searchable tags. */
  readonly tags?: Tags;
  /** The paths that the console masks, besides those that workers have declared for its handler. */
  readonly sensitive?: readonly string[];
  /** The key with which all its values and texts are encrypted. It never changes. */
  readonly encryptionKeyId?: string;
  /** The fingerprint of that key, which its signals and workers must match. */
  readonly encryptionKeyCheck?: string;
  /** The schedule and tick that submitted it. */
  readonly schedule?: ScheduleTick;
  /** The event whose emit created it. Only a worker that subscribes its handler to that event runs it. */
  readonly event?: string;
  /** The task that submitted it. */
  readonly parent?: TaskId;
  /**
   * The ancestors above `parent` whose cancellation with `cascade` could still reach it when it was submitted, the nearest
   * first. The tasks in between may be deleted since.
   */
  readonly ancestors?: readonly TaskId[];
  /** The first 128 characters of the `childKey` with which its parent submitted it. */
  readonly childKey?: string;
  /**
   * `true`: it is cancelled with its parent. `false`: it never is. Otherwise only a cancellation with `cascade` reaches it.
   */
  readonly attached?: boolean;
  /** Marks the task of a workflow's clean-up step. It is not attached, but a forced cancellation of the workflow ends it. */
  readonly cleanUp?: true;
  /** The task that it reruns with changes. The original is left unchanged. */
  readonly retryOf?: TaskId;
  /** Who submitted it, if given. */
  readonly by?: string;
  /** Its deduplication key. At most one task per key is unfinished. */
  readonly unique?: UniqueKey;
  /** The webhook URL to notify when it finishes. */
  readonly notify?: string;
  /** The span that submitted it. */
  readonly trace?: TraceContext;
  /** Number of changes while it waited: moves to another queue, immediate starts, a handler's defaults, restarts and pins. */
  readonly moved?: number;
  /** Orders tasks with a serial key that were submitted in one transaction. */
  readonly position?: number;
  /** The submission time on the submitter's clock. */
  readonly submittedAt: number;
}

/** The highest priority. Its negative is the lowest. */
export const PRIORITY_MAX = 1_000;

/** Maximum number of retries. */
export const RETRIES_MAX = 1_000;

/** Maximum memory in MiB that a worker may offer or a task may require. */
export const MEMORY_MB_MAX = 1_048_576;

/** The defaults of a spec: one attempt, no time limit, no delay, and the queue `default`. */
export const SPEC_DEFAULTS = {
  queue: 'default',
  priority: 0,
  notBefore: 0,
  timeoutMs: 0,
  repeat: 'repeatable',
  retry: { attemptsMax: 1, backoffMs: 1000, backoffMaxMs: 60_000 },
} as const satisfies Partial<TaskSpec>;

/** The name of the handler that runs the tasks for which its worker has no other handler. */
export const FALLBACK_HANDLER = '*';
