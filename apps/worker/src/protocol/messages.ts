import type {
  AbortReason,
  AttemptResult,
  HandlerMessage,
  HandlerReply,
  HookFailure,
  LogRecord,
  RunMessage,
  RunOptionsByHandler,
  StepLimits,
  WaitState,
} from '@reeve/execution/runtime';
import type { TaskError, TaskId } from '@reeve/tasks';

/** The messages from a worker to a runner, one line of JSON each. */
export type ToRunner =
  | RunMessage
  | { readonly kind: 'abort'; readonly n: number; readonly reason: AbortReason }
  /** Answers `resuming`: the attempt has a slot again. */
  | { readonly kind: 'resume'; readonly n: number }
  /** The worker is draining, so durable handlers start no further step. */
  | { readonly kind: 'hand_over' }
  | HandlerReply;

/** `tasks` and `memory`: the limit of that option was reached. `heap`: retained memory approaches the heap limit. */
export type RecycleReason = 'tasks' | 'memory' | 'heap';

/** The messages from a runner to its worker, one line of JSON each. */
export type FromRunner =
  | { readonly kind: 'ready'; readonly handlers: readonly string[]; readonly runOptions?: RunOptionsByHandler }
  | { readonly kind: 'unloadable'; readonly module: string; readonly message: string }
  /** The runner exits when its running attempts have finished. Without a reason, the cause is an uncaught error or abandoned code. */
  | { readonly kind: 'retiring'; readonly reason?: RecycleReason | undefined }
  /** `pid` is the process group of a command. */
  | { readonly kind: 'started'; readonly n: number; readonly at: number; readonly pid?: number }
  /** The attempt was revoked before it started. */
  | { readonly kind: 'declined'; readonly n: number }
  | { readonly kind: WaitState; readonly n: number }
  | { readonly kind: 'step_limits'; readonly n: number; readonly limits: StepLimits }
  | { readonly kind: 'heartbeat'; readonly n: number }
  | HandlerMessage
  | ResultReport
  /** A line of `context.logger`. */
  | { readonly kind: 'log'; readonly record: LogRecord }
  | { readonly kind: 'warning'; readonly message: string }
  | { readonly kind: 'hook_failed'; readonly failure: HookFailure }
  /** One of these handlers blocked a shared process for `ms`. */
  | { readonly kind: 'event_loop_blocked'; readonly ms: number; readonly handlers: readonly string[] }
  /** An uncaught error that failed no attempt. `taskId` is the task in whose async context it occurred. */
  | { readonly kind: 'uncaught'; readonly taskId?: TaskId; readonly message: string }
  /** A durable handler or its step has ignored its abort signal. The runner retires, which ends that code. */
  | {
      readonly kind: 'abandoned';
      readonly taskId: TaskId;
      readonly handler: string;
      readonly step?: string | undefined;
    }
  /** The running attempts may be waiting for a callback that threw this error. */
  | { readonly kind: 'stuck'; readonly error: TaskError };

/** `at` is the start of the attempt in epoch milliseconds, and `ms` its duration. */
export type ResultReport = AttemptResult & { readonly n: number; readonly at: number; readonly ms: number };

const REPORT_KINDS: Readonly<Record<FromRunner['kind'], true>> = {
  ready: true,
  unloadable: true,
  retiring: true,
  started: true,
  declined: true,
  blocked: true,
  resuming: true,
  save: true,
  ask: true,
  journal: true,
  stream: true,
  flush: true,
  progress: true,
  output: true,
  succeeded: true,
  failed: true,
  event_loop_blocked: true,
  uncaught: true,
  abandoned: true,
  step_limits: true,
  heartbeat: true,
  stuck: true,
  log: true,
  hook_failed: true,
  warning: true,
};

/** Returns undefined if the line is not a report. */
export function parseReport(line: string): FromRunner | undefined {
  try {
    const report = JSON.parse(line) as FromRunner;
    return REPORT_KINDS[report.kind] === true ? report : undefined;
  } catch {
    return undefined;
  }
}

export function toAttemptResult(report: ResultReport): AttemptResult {
  if (report.kind === 'succeeded') return { kind: 'succeeded', result: report.result, startedAt: report.at };
  const { error, retry, tryAfterMs, holdKey, wake, isItemError } = report;
  return { kind: 'failed', error, retry, tryAfterMs, holdKey, wake, isItemError, startedAt: report.at };
}

/** A runner's only command-line argument, as JSON. `WorkerOptions` describes the limits. */
export interface RunnerSettings {
  /** Absolute paths of the handler modules. */
  readonly modules: readonly string[];
  /** Whether attempts run concurrently. */
  readonly isShared?: boolean;
  readonly resultBytesMax: number;
  readonly graceMs: number;
  readonly memoryMaxMb?: number | undefined;
  readonly recycleTasks?: number | undefined;
  readonly recycleMemoryMb?: number | undefined;
}

/** The file descriptors that a runner inherits. */
export const DESCRIPTORS = { messages: 3, reports: 4, lease: 5, ledger: 6 } as const;
