import type {
  AbortReason,
  AttemptResult,
  HandlerMessage,
  HandlerReply,
  RunMessage,
  RunOptionsByHandler,
} from '@reeve/execution/runtime';
import type { TaskId } from '@reeve/tasks';

/** What a worker says to a runner: one line of JSON each. */
export type ToRunner =
  | RunMessage
  | { readonly kind: 'abort'; readonly n: number; readonly reason: AbortReason }
  | HandlerReply;

/** What a runner says to its worker: one line of JSON each. `at` is when the attempt started, `ms` how long it ran. */
export type FromRunner =
  | { readonly kind: 'ready'; readonly handlers: readonly string[]; readonly runOptions?: RunOptionsByHandler }
  /** It has run something that may have left it in a doubtful state: it is to be replaced, when it has time. */
  | { readonly kind: 'retiring' }
  /** An attempt waits for another task, or goes on. */
  | { readonly kind: 'blocked' | 'resumed'; readonly n: number }
  /** One of these handlers has kept all others from going on, for so long. */
  | { readonly kind: 'event_loop_blocked'; readonly ms: number; readonly handlers: readonly string[] }
  | { readonly kind: 'unloadable'; readonly module: string; readonly message: string }
  /** `pid` is the process group of a command; handlers run in the runner itself. */
  | { readonly kind: 'started'; readonly n: number; readonly at: number; readonly pid?: number }
  | ResultReport
  | HandlerMessage
  /** It was revoked before it started, or came to a runner that is about to leave. */
  | { readonly kind: 'declined'; readonly n: number }
  /** Something for the log that belongs to no result, such as an exception after the attempt had ended. */
  | { readonly kind: 'uncaught'; readonly taskId?: TaskId; readonly message: string };

const kinds: ReadonlySet<unknown> = new Set<FromRunner['kind']>([
  'ready',
  'retiring',
  'blocked',
  'resumed',
  'event_loop_blocked',
  'unloadable',
  'started',
  'succeeded',
  'failed',
  'save',
  'ask',
  'progress',
  'output',
  'declined',
  'uncaught',
]);

/** Reads one line of what a runner says; undefined when it is none of ours. */
export function parseReport(line: string): FromRunner | undefined {
  try {
    const report = JSON.parse(line) as Partial<FromRunner> | null;
    return kinds.has(report?.kind) ? (report as FromRunner) : undefined;
  } catch {
    return undefined;
  }
}

/** `at` is the start of the attempt in epoch milliseconds, and `ms` its duration. */
export type ResultReport = AttemptResult & { readonly n: number; readonly at: number; readonly ms: number };

export function toAttemptResult(report: ResultReport): AttemptResult {
  if (report.kind === 'succeeded') return { kind: 'succeeded', result: report.result, startedAt: report.at };
  return { kind: 'failed', error: report.error, retry: report.retry, startedAt: report.at };
}

/** What a runner is started with: its one argument, as JSON. */
export interface RunnerSettings {
  /** Absolute paths of handler modules; none for the runner of commands. */
  readonly modules: readonly string[];
  /** Runs all attempts at the same time, rather than one after the other. */
  readonly isShared?: boolean;
  readonly resultBytesMax: number;
  /** Milliseconds between asking an attempt to stop and making it. */
  readonly graceMs: number;
  /** The heap limit of a handler process, in MiB. */
  readonly memoryMaxMb?: number | undefined;
}

/** The file descriptors that a runner finds open. */
export const DESCRIPTORS = { orders: 3, reports: 4, lease: 5, ledger: 6 } as const;
