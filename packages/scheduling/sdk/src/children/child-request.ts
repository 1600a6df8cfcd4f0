import type { StepFact } from '@reeve/task-store';
import type { ScheduleTick, Shard, TaskId, TraceContext } from '@reeve/tasks';
import type { ReeveFacts } from '../reeve-error.ts';
import type { HandlerRequest, TaskRequest } from '../submit/task-request.ts';
import type { Placed } from '../submit/unique-submitter.ts';

/** Identifies a child by submit order or by key. */
export type ChildMark = { readonly nth: number } | { readonly key: string };

/** A handler's request to its worker about a child task. Plain data, because it may cross a process boundary. */
export type ChildRequest =
  /** Without `mark`, the task has an explicit id. */
  | {
      readonly do: 'submit';
      readonly task: HandlerRequest;
      readonly mark?: ChildMark | undefined;
      readonly trace?: TraceContext | undefined;
      readonly attached?: boolean | undefined;
    }
  /** A workflow step, which may be a command. */
  | {
      readonly do: 'submit_step';
      readonly task: TaskRequest;
      readonly mark: ChildMark;
      readonly schedule?: ScheduleTick;
      readonly attached?: boolean;
      readonly cleanUp?: true;
      readonly ifTaken?: 'refuse';
      readonly ignoresQuota?: boolean;
      readonly shard?: Shard;
      /** Ends the wait for a full coordinator or for the blob store. Workflows run in the worker's own process. */
      readonly isUnwanted?: () => boolean;
    }
  /** Answers the id of the task that the workflow `taskId` has joined instead of submitting `childId`, if any. */
  | { readonly do: 'find_joined'; readonly taskId: TaskId; readonly childId: TaskId }
  /** Records a fact about a step of the asking workflow. */
  | { readonly do: 'add_step_fact'; readonly step: string; readonly fact: StepFact }
  /** Answers what the runs of the workflow `taskId` have recorded about the step. */
  | { readonly do: 'list_step_facts'; readonly taskId: TaskId; readonly step: string }
  /** Answers the journal entries of a workflow, with the payloads of their signals. */
  | { readonly do: 'read_waits'; readonly taskId: TaskId }
  /** Answers whether the asking task holds a place under a limit that the waiting task `taskId` may need. */
  | { readonly do: 'is_blocking'; readonly taskId: TaskId }
  /** Answers how many runs a task has had. */
  | { readonly do: 'count_runs'; readonly taskId: TaskId }
  /** Lists the hosts whose workers can run the task, as `BroadcastHosts`. */
  | { readonly do: 'list_hosts'; readonly task: TaskRequest }
  | { readonly do: 'finished'; readonly taskId: TaskId; readonly how: ChildPlacement['how'] }
  | { readonly do: 'describe' | 'start'; readonly taskId: TaskId }
  /**
   * Retries the failed task of a workflow step, at most once per run. Without `isAnyKind` it must have a journal. Answers
   * whether the task qualifies.
   */
  | { readonly do: 'resume_step'; readonly taskId: TaskId; readonly isAnyKind?: true }
  | { readonly do: 'retry'; readonly taskId: TaskId; readonly by?: string; readonly fresh?: boolean }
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

/** The hosts of a broadcast, sorted by name. */
export interface BroadcastHosts {
  readonly hosts: readonly string[];
  /** The hosts whose suitable workers are all draining. */
  readonly skipped: readonly string[];
}

/** The outcome of submitting a child. */
export interface ChildPlacement extends Placed {
  /** Set if a workflow step has joined a task, and a replay might not find that task again. */
  readonly isUnrecorded?: true;
}

/** The reply to a request: a value, or the error that the SDK would reject with. */
export type ChildAnswer =
  | { readonly kind: 'done'; readonly value?: unknown }
  | { readonly kind: 'failed'; readonly facts: ReeveFacts; readonly message: string };
