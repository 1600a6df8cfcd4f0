import type {
  AbortReason,
  HandlerMessage,
  HandlerReply,
  RetryDecision,
  RunMessage,
  RunOptionsByHandler,
} from '@reeve/execution/runtime';
import type { TaskError, TaskId } from '@reeve/tasks';

/** What a worker says to a runner: one line of JSON each. */
export type ToRunner =
  | RunMessage
  | { readonly kind: 'abort'; readonly n: number; readonly reason: AbortReason }
  | HandlerReply;

/** What a runner says to its worker: one line of JSON each. `at` is when the attempt started, `ms` how long it ran. */
export type FromRunner =
  | { readonly kind: 'ready'; readonly handlers: readonly string[]; readonly manners?: RunOptionsByHandler }
  /** It has run something that may have left it in a doubtful state: it is to be replaced, when it has time. */
  | { readonly kind: 'worn' }
  /** An attempt waits for another task, or goes on. */
  | { readonly kind: 'waits' | 'goes_on'; readonly n: number }
  /** One of these handlers has kept all others from going on, for so long. */
  | { readonly kind: 'held_up'; readonly ms: number; readonly handlers: readonly string[] }
  | { readonly kind: 'unloadable'; readonly module: string; readonly message: string }
  /** `pid` is the process group of a command; handlers run in the runner itself. */
  | { readonly kind: 'started'; readonly n: number; readonly at: number; readonly pid?: number }
  | {
      readonly kind: 'succeeded';
      readonly n: number;
      readonly at: number;
      readonly ms: number;
      readonly result?: unknown;
    }
  | {
      readonly kind: 'failed';
      readonly n: number;
      readonly at: number;
      readonly ms: number;
      readonly error: TaskError;
      readonly retry: RetryDecision;
    }
  | HandlerMessage
  /** It was revoked before it started, or came to a runner that is about to leave. */
  | { readonly kind: 'declined'; readonly n: number }
  /** Something for the log that belongs to no result, such as an exception after the attempt had ended. */
  | { readonly kind: 'note'; readonly taskId?: TaskId; readonly message: string };

const kinds: ReadonlySet<unknown> = new Set<FromRunner['kind']>([
  'ready',
  'worn',
  'waits',
  'goes_on',
  'held_up',
  'unloadable',
  'started',
  'succeeded',
  'failed',
  'save',
  'ask',
  'progress',
  'output',
  'declined',
  'note',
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

/** How an attempt ended that a runner finished. */
export type Finished = Extract<FromRunner, { kind: 'succeeded' | 'failed' }>;

/** What a runner is started with: its one argument, as JSON. */
export interface RunnerSettings {
  /** Absolute paths of handler modules; none for the runner of commands. */
  readonly modules: readonly string[];
  /** Runs all attempts at the same time, rather than one after the other. */
  readonly isShared?: boolean;
  readonly resultBytesMax: number;
  /** Milliseconds between asking an attempt to stop and making it. */
  readonly graceMs: number;
}

/** The file descriptors that a runner finds open. */
export const DESCRIPTORS = { orders: 3, reports: 4, lease: 5, ledger: 6 } as const;
