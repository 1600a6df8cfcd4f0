import type { ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import type {
  Devices,
  RecordedPayload,
  ReplayPosition,
  ScheduleTick,
  Shard,
  TaskId,
  TraceContext,
  Work,
} from '@reeve/tasks';
import type { StreamFailure, StreamWrite } from '@reeve/tasks/streams';
import type { DurableAnswer, DurableRequest } from '../journal/durable-messages.ts';

/** What the worker and the process of the handler both know about an attempt. */
export interface AttemptFacts {
  readonly taskId: TaskId;
  readonly queue: string;
  readonly attempt: number;
  readonly workerId: string;
  /** The release of that worker, if it has one. */
  readonly release?: string | undefined;
  /** The fencing token: the czxid of the assignment. */
  readonly fence: number;
  /** 0 means no timeout. */
  readonly timeoutMs: number;
  /** The schedule tick that submitted the task. */
  readonly schedule?: ScheduleTick | undefined;
  readonly shard?: Shard | undefined;
  /** The span that submitted the task. */
  readonly trace?: TraceContext | undefined;
  readonly tags?: Readonly<Record<string, string>> | undefined;
  /** Number of earlier attempts that were deferred. Default: 0. */
  readonly deferrals?: number | undefined;
  /** Whether an earlier attempt ran it as a durable task. */
  readonly hasJournal?: boolean | undefined;
}

/** Starts an attempt. `n` is its sequence number within the runner. */
export interface RunMessage extends AttemptFacts {
  readonly kind: 'run';
  readonly n: number;
  readonly submittedAt: number;
  readonly work: Work;
  readonly devices?: Devices | undefined;
  /** The latest checkpoint. */
  readonly saved?: unknown;
  /** What the schema of a plain handler made of the payload in an attempt before 2.0. */
  readonly savedPayload?: RecordedPayload | undefined;
  /** Number of retries that the policy allows if this attempt fails. Undefined for an at-most-once task. */
  readonly retriesLeft?: number | undefined;
  /** Whether the task may have chunks that this start makes void. */
  readonly hasStreams?: boolean | undefined;
  /** Its worker encrypts all that it reports, so no text of it may go to the worker's log or to a trace. */
  readonly isEncrypted?: true | undefined;
  /** Its key, unless the process that has it is an HTTP worker. */
  readonly cipherKeyId?: string | undefined;
  /** The attempts of a bundle. The other fields are then those of the first, without its payload. */
  readonly items?: readonly RunMessage[] | undefined;
}

/** Why a worker aborts a running attempt. Only a nested workflow gets `parent_failed`. */
export type AbortReason = 'cancelled' | 'parent_failed' | 'session_lost' | 'draining';

/** A chunk of an attempt's output. The stream `log` is `context.log`. */
export interface OutputPiece {
  readonly at: number;
  readonly stream: 'stdout' | 'stderr' | 'log';
  readonly text: string;
  /** Set if a replay writes it again. Says how to recognise it then. */
  readonly replay?: ReplayPosition | 'same text';
}

export type ProgressReport = Readonly<{ fraction: number; note: string }>;

/** `taken`: the state was not written, because the attempt no longer owns the task. `refused`: why it is too large. */
export type SaveAnswer = 'saved' | 'taken' | { readonly refused: string };

/** A message from a running handler to its worker. `save`, `ask`, `flush` and `journal` get a reply. */
export type HandlerMessage =
  | {
      readonly kind: 'save';
      readonly n: number;
      readonly state: unknown;
    }
  /** A request about a child task. `call` numbers these requests within the attempt. */
  | { readonly kind: 'ask'; readonly n: number; readonly call: number; readonly request: ChildRequest }
  | { readonly kind: 'journal'; readonly n: number; readonly call: number; readonly request: DurableRequest }
  | { readonly kind: 'stream'; readonly n: number; readonly write: StreamWrite }
  | { readonly kind: 'flush'; readonly n: number }
  | { readonly kind: 'progress'; readonly n: number; readonly fraction: number; readonly note: string }
  | { readonly kind: 'output'; readonly n: number; readonly pieces: readonly OutputPiece[] };

/** The worker's reply to a `HandlerMessage`. */
export type HandlerReply =
  | { readonly kind: 'flushed'; readonly n: number; readonly failure: StreamFailure | undefined }
  | { readonly kind: 'saved'; readonly n: number; readonly answer: SaveAnswer }
  | { readonly kind: 'journal'; readonly n: number; readonly call: number; readonly answer: DurableAnswer }
  | { readonly kind: 'answer'; readonly n: number; readonly call: number; readonly answer: ChildAnswer };
