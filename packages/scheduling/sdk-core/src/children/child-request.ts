import type { ChildMark } from '@reeve/task-store/child-id';
import type { ChildLink, FamilyEntry, ScheduleTick, Shard, TaskId, TaskStatus, TraceContext } from '@reeve/tasks';
import type { EmitRequest } from '../events/emit-request.ts';
import type { ReeveFacts } from '../reeve-error.ts';
import type { RetryFlags } from '../results/task-handle.ts';
import type { HandlerRequest, TaskRequest } from '../submit/task-request.ts';
import type { Placed } from '../submit/unique-submitter.ts';

export type { ChildMark };

/** A handler's request to its worker about a child task. Plain data, because it may cross a process boundary. */
export type ChildRequest =
  /** Without `mark`, the task has an explicit id. */
  | {
      readonly do: 'submit';
      readonly task: HandlerRequest;
      readonly mark?: ChildMark | undefined;
      /** The key of a task with an explicit id. */
      readonly childKey?: string | undefined;
      readonly trace?: TraceContext | undefined;
      readonly attached?: boolean | undefined;
    }
  /** Answers `Emitted`. `mark` identifies the call within the task. */
  | {
      readonly do: 'emit';
      readonly request: EmitRequest;
      readonly mark: string;
      readonly trace?: TraceContext | undefined;
    }
  /** A workflow step, which may be a command. Answers a `StepPlacement`. */
  | {
      readonly do: 'submit_step';
      readonly task: TaskRequest;
      readonly mark: { readonly key: string };
      /** Further entries for the workflow's record. */
      readonly entries?: readonly FamilyEntry[];
      readonly schedule?: ScheduleTick;
      readonly attached?: boolean;
      readonly cleanUp?: true;
      readonly ignoresQuota?: boolean;
      readonly shard?: Shard;
      /**
       * Once this returns true, the submit fails unless the task is written already. That also ends the wait for a full
       * coordinator or for the blob store. Workflows run in the worker's own process.
       */
      readonly isUnwanted?: () => boolean;
    }
  /** Answers the `FamilyRecord` of the asking workflow. */
  | { readonly do: 'open_record' }
  /** Adds entries to that record. */
  | { readonly do: 'record'; readonly entries: readonly FamilyEntry[] }
  /** Answers a `StepTask`, or nothing for a deleted task. */
  | { readonly do: 'read_step'; readonly taskId: TaskId }
  /** Answers the `LeftWork` of a finished task. */
  | { readonly do: 'read_work'; readonly taskId: TaskId; readonly isForUndo?: true }
  /** Answers the ids of the descendants that are still being cancelled with a finished task. */
  | { readonly do: 'list_stopping'; readonly taskId: TaskId }
  /** Answers the `ChildActivity` of the asking durable task. */
  | { readonly do: 'read_activity'; readonly knownKeys: readonly string[] }
  /** Answers `FamilyRecord.findRewoundRun`. */
  | { readonly do: 'find_rewound_run'; readonly key: string }
  /** Answers the journal entries of a workflow, with the payloads of their signals. */
  | { readonly do: 'read_waits'; readonly taskId: TaskId }
  /** Answers whether the asking task holds a place under a limit that the waiting task `taskId` may need. */
  | { readonly do: 'is_blocking'; readonly taskId: TaskId }
  /** Lists the hosts whose workers can run the task, as `BroadcastHosts`. */
  | { readonly do: 'list_hosts'; readonly task: TaskRequest }
  | {
      readonly do: 'finished';
      readonly taskId: TaskId;
      readonly how: ChildPlacement['how'];
      /** Whether the handler asks in the turn in which it got the child's handle. */
      readonly followsSubmit?: boolean;
    }
  | { readonly do: 'describe' | 'start'; readonly taskId: TaskId }
  /** Begins the run `taskRun` of a workflow's task, and adds `entries`. It gets the work of `task`. */
  | {
      readonly do: 'resume_step';
      readonly taskId: TaskId;
      readonly taskRun: number;
      readonly entries: readonly FamilyEntry[];
      readonly task?: TaskRequest;
    }
  | ({ readonly do: 'retry'; readonly taskId: TaskId; readonly by?: string } & RetryFlags)
  | {
      readonly do: 'cancel';
      readonly taskId: TaskId;
      readonly by?: string;
      readonly reason?: string;
      readonly force?: boolean;
      readonly cascade?: boolean;
      /** Default: `handler`. */
      readonly canceller?: 'parent';
    };

export type ChildRequestOf<Verb extends ChildRequest['do']> = Extract<ChildRequest, { readonly do: Verb }>;

/** Traces of a durable task's earlier attempts, on the coordinators' clock. */
export interface ChildActivity {
  /** When the last of the children was submitted whose key is not known yet. */
  readonly lastSubmitAt?: number;
  readonly lastAttemptEndedAt?: number;
}

/** The hosts of a broadcast, sorted by name. */
export interface BroadcastHosts {
  readonly hosts: readonly string[];
  /** The hosts whose suitable workers are all draining. */
  readonly skipped: readonly string[];
}

/** The outcome of submitting a child. */
export interface ChildPlacement extends Placed {
  /** Set if an earlier attempt of the durable parent has submitted the child. */
  readonly isReplayed?: true;
}

export interface StepPlacement extends ChildPlacement {
  /** It is in the workflow's record. */
  readonly link: ChildLink;
}

/** What a workflow needs to know about the task of a step. */
export interface StepTask {
  readonly kind: 'plain' | 'durable' | 'workflow';
  readonly run: number;
  /** Whether it has succeeded with work of the release that the retry of the workflow repeats. */
  readonly needsRepair?: boolean | undefined;
  /** With its result, also a large one. */
  readonly status?: TaskStatus | undefined;
  /** The hash of its deduplication key. */
  readonly keyHash?: string | undefined;
}

/** The reply to a request: a value, or the error that the SDK would reject with. */
export type ChildAnswer =
  | { readonly kind: 'done'; readonly value?: unknown }
  | { readonly kind: 'failed'; readonly facts: ReeveFacts; readonly message: string };
