/**
 * What an HTTP worker and its console exchange about the calls of one attempt. Both sides describe their state, and neither
 * counts messages, so a request may be lost, repeated or sent to another console.
 */
import type { EmitRequest } from '@reeve/sdk-core/in-handler';
import type { TraceContext } from '@reeve/tasks';

/** The call whose answer lets a durable handler begin. A worker only waits for it. */
export const START_CALL = 0;

/** Output of a handler: a line of its log, a chunk of a stream, or else its published state. */
export interface Write {
  readonly log?: string | undefined;
  readonly stream?: string | undefined;
  readonly value?: unknown;
}

interface ReportedThrow {
  readonly name?: string | undefined;
  readonly code?: string | number | undefined;
  readonly message: string;
  readonly stack?: string | undefined;
  readonly status?: string | number | undefined;
  readonly cause?: unknown;
  readonly errors?: readonly unknown[] | undefined;
  /** Set if it is the error with which this call was answered. */
  readonly call?: number | undefined;
}

/** How the function of a handler, step or undo has ended. */
export interface FunctionEnd {
  /** Beside an `error`: what a function has returned after its stop. Only its undo gets that. */
  readonly result?: unknown;
  readonly error?: ReportedThrow | undefined;
  readonly again?: 'never' | 'later' | undefined;
  readonly tryAfterMs?: number | undefined;
  readonly retryAfter?: string | undefined;
  readonly holdKey?: string | undefined;
  /** `error` is a bug that fails the task at once, and that the handler cannot catch. */
  readonly misuse?: (typeof MISUSE_CODES)[number] | undefined;
  /** A recorded value that this code cannot read, such as "the payload". The task waits for other code. */
  readonly cannotRead?: string | undefined;
}

interface Member {
  /** It begins with the `all` or `race` that follows, and gets no answer of its own. */
  readonly inAll?: true | undefined;
}

interface Work extends Member {
  readonly undo?: true | undefined;
}

export interface SubmitCall extends Work {
  readonly do: 'submit';
  readonly task: Readonly<Record<string, unknown>>;
  readonly childKey?: string | undefined;
  /** Identifies the child of a plain handler that has neither a key nor an id. */
  readonly nth?: number | undefined;
  readonly detach?: boolean | undefined;
  readonly repeatable?: boolean | undefined;
  readonly trace?: TraceContext | undefined;
}

export interface EmitCall {
  readonly do: 'emit';
  /** As for `POST /emits`. */
  readonly emit: EmitRequest;
  readonly key?: string | undefined;
  readonly trace?: TraceContext | undefined;
}

export type Call = { readonly id: number } & (
  | (Work & { readonly do: 'step'; readonly name: unknown; readonly options?: object | undefined })
  | (Member & { readonly do: 'sleep'; readonly name: unknown; readonly duration?: unknown; readonly until?: unknown })
  | (Member & { readonly do: 'signal'; readonly name: unknown; readonly options?: object | undefined })
  | { readonly do: 'changed'; readonly name: unknown; readonly options?: object | undefined }
  | { readonly do: 'commit' | 'now' }
  | SubmitCall
  | EmitCall
  /** `child` is from the answer to its submit. */
  | { readonly do: 'result' | 'finished'; readonly child: string }
  | { readonly do: 'cancel'; readonly child: string; readonly options?: CancelDetails | undefined }
  /** Each item is the id of a call with `inAll`, or a child. An item of a race may have been in an earlier race. */
  | { readonly do: 'all' | 'race'; readonly items: readonly (number | string)[] }
  | { readonly do: 'write'; readonly write: Write }
  /** `during`: the call that was still open, and whose answer the handler no longer needs. */
  | { readonly do: 'end'; readonly end: FunctionEnd; readonly during?: number | undefined }
  | { readonly do: 'restart'; readonly payload?: unknown }
);

interface CancelDetails {
  readonly reason?: string;
  readonly force?: boolean;
  readonly cascade?: boolean;
}

/** The bugs of a handler that only its worker can see. */
export const MISUSE_CODES = [
  'payload_invalid',
  'restart_refused',
  'result_invalid',
  'step_invalid',
  'step_limit',
  'step_nested',
  'step_result_invalid',
] as const;

/** A function that the worker runs, or has run. */
export interface TryReport {
  readonly id: string;
  /** The number of its writes that precede `writes`. */
  readonly from: number;
  readonly writes: readonly Write[];
  /** The worker has stopped it at its `timeoutMs`. */
  readonly timedOut?: true | undefined;
  readonly stopping?: true | undefined;
  readonly end?: FunctionEnd | undefined;
}

export interface ExchangeReport {
  /** The calls that no answered poll has carried. */
  readonly calls: readonly Call[];
  /** The calls that were sent, and have no answer yet. */
  readonly waiting: readonly number[];
  readonly tries: readonly TryReport[];
  /** Why a value of the attempt cannot be read. */
  readonly unreadable?: string | undefined;
  /** A function has ignored its stop, so the worker has given up the handler. No further try will end. */
  readonly hung?: true | undefined;
  /** The worker has more to send, so the poll must not wait. */
  readonly more?: true | undefined;
}

/** Asks the worker to run the function of a call, or to report it from the start if it knows this id. */
export interface TryRequest {
  readonly id: string;
  readonly call: number;
  readonly attempt: number;
  readonly idempotencyKey: string;
  readonly timeoutMs?: number;
  readonly undo?: { readonly result?: unknown; readonly stepKey: string };
  readonly stop?: 'timed_out' | 'cancelled';
}

export interface CallError {
  readonly code: string;
  readonly message: string;
  readonly [fact: string]: unknown;
}

export interface CallAnswer {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: CallError;
}

export interface ExchangeAnswer {
  /** This console lacks calls. The worker sends all that it has kept. */
  readonly resend?: true;
  readonly answers?: CallAnswer[];
  readonly tries?: TryRequest[];
}

/** The console's side of the calls of one attempt. */
export interface ExchangeHost {
  /** Returns true if the report repeats something, so that the worker needs a response before its reports grow further. */
  receive(report: ExchangeReport): boolean;
  /** Returns what the worker has to learn, in about `room` bytes, or undefined if there is nothing. */
  answer(report: ExchangeReport, room: number): ExchangeAnswer | undefined;
  close(): void;
}
