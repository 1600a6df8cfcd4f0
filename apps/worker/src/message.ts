import type { ChildAnswer, ChildRequest } from '@reeve/sdk/in-handler';
import type { ScheduleTick, TaskError, TaskId, TraceContext, Work } from '@reeve/tasks';

/** One attempt, as a runner gets it. `n` counts what this runner was sent, so both sides agree on an order. */
export interface RunOrder {
  readonly kind: 'run';
  readonly n: number;
  readonly taskId: TaskId;
  readonly queue: string;
  readonly attempt: number;
  readonly workerId: string;
  readonly fence: number;
  /** The most milliseconds it may run; 0 = no limit. */
  readonly timeoutMs: number;
  readonly work: Work;
  /** The tick of a schedule that the task is for. */
  readonly schedule?: ScheduleTick | undefined;
  /** The span that has submitted the task. */
  readonly trace?: TraceContext | undefined;
  /** What was saved last, by this attempt or an earlier one. */
  readonly saved?: unknown;
}

/** Why a worker stops an attempt that runs. */
export type AbortReason = 'cancelled' | 'session_lost' | 'draining';

/** What a worker says to a runner: one line of JSON each. */
export type ToRunner =
  | RunOrder
  | { readonly kind: 'abort'; readonly n: number; readonly reason: AbortReason }
  /** What has become of the state that was sent last. */
  | { readonly kind: 'saved'; readonly n: number; readonly answer: SaveAnswer }
  /** What has come of a request about a child. */
  | { readonly kind: 'answer'; readonly n: number; readonly call: number; readonly answer: ChildAnswer };

/** What an attempt wrote at one moment; `log`: by `context.log`. */
export interface OutputPiece {
  readonly at: number;
  readonly stream: 'stdout' | 'stderr' | 'log';
  readonly text: string;
}

/** `taken`: it was not written, as the task is no longer with that attempt. */
export type SaveAnswer = 'saved' | 'taken';

/** Whether another attempt could end differently; `elsewhere`: it failed because this worker is stopped. */
export type Hope = 'retry' | 'give_up' | 'elsewhere';

/** How handlers want to be run, of those alone that care. */
export type Manners = Readonly<Record<string, HandlerManner>>;

/** How a handler wants to be run. */
export interface HandlerManner {
  /** Each attempt has a process of its own. */
  readonly isolate?: boolean;
  /** So many attempts of it run at the same time in one worker, at most. */
  readonly concurrency?: number;
}

/** What a runner says to its worker: one line of JSON each. `at` is when the attempt started, `ms` how long it ran. */
export type FromRunner =
  | { readonly kind: 'ready'; readonly handlers: readonly string[]; readonly manners?: Manners }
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
      readonly hope: Hope;
    }
  /** To be written for the next attempt, and answered. */
  | { readonly kind: 'save'; readonly n: number; readonly state: unknown }
  /** Something about a child, to be answered. `call` counts these requests of an attempt. */
  | { readonly kind: 'ask'; readonly n: number; readonly call: number; readonly request: ChildRequest }
  | { readonly kind: 'progress'; readonly n: number; readonly fraction: number; readonly note: string }
  | { readonly kind: 'output'; readonly n: number; readonly pieces: readonly OutputPiece[] }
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

/** Milliseconds on a clock that all processes of this machine share and nobody can set. */
export function monotonicMs(): number {
  const [seconds, nanoseconds] = process.hrtime();
  return seconds * 1000 + nanoseconds / 1e6;
}
