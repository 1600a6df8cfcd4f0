import type { StepSummary, TaskStatus } from '@reeve/sdk';

/** One operation of a committed transaction. `data` is the parsed JSON of the znode. */
export interface Change {
  readonly op: 'create' | 'delete' | 'set_data' | 'check';
  readonly path: string;
  readonly data?: unknown;
}

/** Times are virtual milliseconds. `position` orders all entries of a history, also those of one instant. */
export interface Moment {
  readonly atMs: number;
  readonly position: number;
}

export interface Commit extends Moment {
  /** The time in its znodes. It is long before the commit if the coordinator froze in between. */
  readonly stampedMs?: number;
  readonly zxid: number;
  readonly session: string;
  readonly changes: readonly Change[];
  /** True when the transaction ends its session, which deletes the session's ephemeral znodes. */
  readonly closesSession: boolean;
}

/** One call of a handler. */
export interface Attempt {
  readonly taskId: string;
  readonly process: string;
  readonly fence: number;
  readonly start: Moment;
  /** The fence of the attempt whose checkpoint this one received. */
  readonly restoredFence?: number | undefined;
  readonly gpus?: readonly string[] | undefined;
  /** When `save()` resolved. */
  saved?: Moment;
  /** When the handler returned or threw, or its process was killed. */
  end?: Moment;
  outcome?: 'returned' | 'threw' | 'aborted' | 'killed';
  /** A paused process cannot stop its attempts in time, so only the fence protects them. */
  wasPaused?: boolean;
}

/** One SDK call about one task. */
export interface Call {
  readonly method: 'submit' | 'finished' | 'cancel' | 'retry' | 'start' | 'move' | 'delete' | 'get' | 'answer';
  readonly taskId: string;
  readonly start: Moment;
  end?: Moment;
  /** The error code, if the call rejected. */
  error?: string;
  /** The value of `finished()`. */
  status?: TaskStatus;
  /** The steps that `workflows.get()` has shown. */
  steps?: readonly Pick<StepSummary, 'name' | 'state' | 'why' | 'kept'>[];
  readonly isForced?: boolean;
  readonly isCascading?: boolean;
  readonly isFresh?: boolean;
  readonly repeatsCaught?: boolean;
  /** The step from which a workflow is retried. */
  readonly fromStep?: string | undefined;
  /** Whether a retry retains the work in place behind the calls that it reopens. */
  readonly keeps?: boolean;
  /** Whether a retry has `force`. */
  readonly givesUpUndos?: boolean;
  /** The reason of `retry_refused`. */
  refusal?: string;
  /** The author that a retry has stored with its run. */
  readonly by?: string;
  /** The signal step that the call has answered. */
  readonly wait?: string;
  /** Whether the handler of the task's parent made the call. */
  readonly isByParent?: boolean;
  /** Whether an earlier pass of that durable handler has completed the call. A replay does not send it again. */
  readonly isReplayed?: boolean;
}

/** A handler's call ends with its pass, and never settles then. If it hangs before that, its task does not finish. */
export const isHanging = ({ end, isByParent }: Call): boolean => end === undefined && isByParent !== true;

/** Everything that the checkers know about a run. */
export interface History {
  readonly commits: Commit[];
  readonly attempts: Attempt[];
  readonly calls: Call[];
}

/** A signal that a client has sent to a workflow. Its payload is its id. */
export interface Approval {
  readonly id: string;
  readonly name: string;
  readonly wait?: string;
  /** `accepted`, `duplicate` or an error code. Absent until the call has ended. */
  answer?: string | undefined;
}

/** One run of a workflow whose result is the payloads that its signal steps have received. */
export interface ApprovalRun {
  readonly taskId: string;
  readonly run: number;
  /** The number of its signal steps. */
  readonly needed: number;
  readonly approvals: Approval[];
  received?: readonly unknown[];
}

export interface Violation {
  readonly rule: string;
  readonly message: string;
  readonly taskId?: string;
}

/** The payload of the simulated handlers. The checkers read the last fields from the stored task. */
export interface Payload {
  /** How long an attempt takes. */
  readonly ms?: number;
  /** The number of initial attempts that throw. */
  readonly failures?: number;
  readonly saves?: boolean;
  /** The attempt runs until it is aborted, unless its story has released the task. */
  readonly hangs?: boolean;
  /** For a parent: how many children it submits, and their serial key. */
  readonly children?: number;
  readonly serialKey?: string;
  /** The parent awaits each child before it submits the next. */
  readonly isChain?: boolean;
  /** The submission order among the tasks of one serial key. */
  readonly order?: number;
  /** The index of a child, or the name of a workflow step. */
  readonly part?: number | string;
  /** In a generated workflow: the path of the step, and the number of the workflow's runs in which it fails. */
  readonly node?: string;
  readonly failingRuns?: number;
  readonly failsInRun?: number;
  /** The results of other steps that the step references. */
  readonly saw?: readonly unknown[];
  /** The fence of the attempt that submitted this child. */
  readonly parentFence?: number;
  /** The task must start this soon after its submit. */
  readonly startsWithinMs?: number;
  /** Makes the payload large. */
  readonly padding?: string;
  /** How many tasks the schedule of this task must submit in total. */
  readonly ticks?: number;
}
