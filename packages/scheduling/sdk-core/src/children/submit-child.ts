/* Builds the task of a child, and repeats its submit while the coordinator is full. */
import { type Backoff, codeOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { type ChildMark, childId, type Parent } from '@reeve/task-store/child-id';
import type { AttemptHolder, RecordPage, TaskId, TraceContext } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import { asChild, buildTask, type WritableSpec, withTrace } from '../submit/build-task.ts';
import type { GrantClaim } from '../submit/granted-submits.ts';
import type { PreparedTask } from '../submit/prepared-task.ts';
import type { Submitter } from '../submit/submitter.ts';
import type { TaskRequest } from '../submit/task-request.ts';
import type { Placed } from '../submit/unique-submitter.ts';
import type { ChildRequestOf } from './child-request.ts';
import type { FamilySizes } from './family-sizes.ts';
import type { InheritedOptions } from './parent-options.ts';

/** The spec has the key only for display. */
const CHILD_KEY_STORED_MAX = 128;
const EARLIER_RUNS_MAX = 8;
const ROOM_BACKOFF: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

/** The attempt that makes a request. */
export interface RequestingParent extends Parent, InheritedOptions {
  /** Default: 1. */
  readonly attempt?: number;
  /** Whether its task has a parent. */
  readonly isChild?: boolean | undefined;
  /** With it, a child that is recorded is created or resumed only while the attempt has its assignment. */
  readonly holder?: AttemptHolder;
  /** The children of a restarted parent do not repeat those of its earlier runs. */
  readonly restarts?: number | undefined;
  /** Aborted if a timeout or an abort ends the attempt. */
  readonly interrupted?: AbortSignal;
}

/** A request for a child or a step, with what its parent's record adds. */
export interface Submission extends Partial<Omit<ChildRequestOf<'submit_step'>, 'do' | 'mark' | 'attached'>> {
  readonly do: 'submit' | 'submit_step';
  readonly task: TaskRequest;
  readonly mark?: ChildMark | undefined;
  readonly childKey?: string | undefined;
  readonly trace?: TraceContext | undefined;
  readonly attached?: boolean | undefined;
  readonly page?: RecordPage | undefined;
  /** The earlier tasks of a durable parent's child that starts over. */
  readonly replaces?: readonly TaskId[] | undefined;
}

interface ChildSubmit {
  readonly parent: RequestingParent;
  /** Aborted when the parent's attempt ends. That ends the wait for room in a full coordinator. */
  readonly signal: AbortSignal;
  /** Set if the child may use a slot grant. */
  readonly claim: GrantClaim | undefined;
  /** Decides whether waiting for room can help. */
  readonly sizes: FamilySizes;
}

/**
 * Submits a child task, which an earlier attempt of the parent may already have submitted. While the coordinator
 * is full, it waits.
 *
 * @throws ReeveError `invalid_task`, synchronously
 */
export function submitChild(
  submitter: Submitter,
  submission: Submission,
  context: ChildSubmit,
): Promise<readonly Placed[]> {
  const { parent, signal, sizes } = context;
  const { isUnwanted } = submission;
  const tasks = [buildChild(submission, context)];
  const options = isUnwanted === undefined ? {} : { beforeWrite: () => requireWanted(isUnwanted) };
  // The ancestors of a parent that is a child itself are read from the coordinator.
  const submit = () => submitter.submitInOrder(tasks, options, parent.isChild ? parent.taskId : undefined);
  const rethrow = async (error: unknown): Promise<never> => {
    if (lacksRoom(error) && !signal.aborted) await sizes.requireFit(signal);
    throw error;
  };
  const onError = (error: unknown) => {
    if (!mayLackRoom(error) || signal.aborted || isUnwanted?.()) throw error;
  };
  return submit().catch(async (error: unknown) => {
    await rethrow(error).catch(onError);
    const submitAgain = () => (isUnwanted?.() ? Promise.reject(error) : submit().catch(rethrow));
    return retry(submitAgain, { backoff: ROOM_BACKOFF, signal, onError });
  });
}

function buildChild(submission: Submission, { parent, signal, claim }: ChildSubmit): PreparedTask {
  const { mark, trace, page, ignoresQuota, schedule, attached, cleanUp, shard } = submission;
  // A parent with a family record stores its joins there, and its retry decides whether to repeat them.
  const linked = page && { page, needsReceipt: false };
  const own: PreparedTask = Object.assign(buildTask(submission.task), linked, ignoresQuota && { ignoresQuota });
  // A late write could outlive the cancellation of its run, and then run beside the children of a retry. Other
  // children outlive their parent, unless a timeout or an abort has rejected their submit.
  const abandoned = attached || cleanUp ? signal : parent.interrupted;
  if (abandoned !== undefined) Object.assign(own, { abandoned });
  const spec: WritableSpec = own.spec;
  if (schedule !== undefined) spec.schedule = schedule;
  if (attached !== undefined) spec.attached = attached;
  if (cleanUp !== undefined) spec.cleanUp = cleanUp;
  if (shard !== undefined) spec.shard = shard;
  if (submission.do === 'submit' && mark && 'key' in mark) spec.childKey = mark.key.slice(0, CHILD_KEY_STORED_MAX);
  // With a key, any existing task with this id counts as the child. Without one, it must have the same spec.
  const task: PreparedTask =
    mark === undefined ? own : { ...own, taskId: childId(parent, mark), id: 'key' in mark ? 'made' : 'derived', claim };
  const isRetried = mark !== undefined && parent.run > 0 && !parent.restarts;
  const replaces = submission.replaces ?? (isRetried ? listEarlierChildIds(parent, mark) : undefined);
  return asChild(withTrace(trace, replaces === undefined ? task : { replaces, ...task }), parent.taskId, parent);
}

/** Returns the ids that this child had in the parent's latest earlier runs. */
export function listEarlierChildIds({ taskId, run }: Parent, mark: ChildMark): readonly TaskId[] {
  const length = Math.min(run, EARLIER_RUNS_MAX);
  return Array.from({ length }, (_, back) => childId({ taskId, run: run - 1 - back }, mark));
}

/** The code is not `aborted`, because a workflow would retry that. */
function requireWanted(isUnwanted: () => boolean): void {
  if (isUnwanted()) throw new ReeveError({ code: 'refused' }, 'The workflow stopped before this task was submitted.');
}

/** Repeats an idempotent write of a handler while it lacks room, until `signal` is aborted. */
export function waitForRoom<T>(write: () => Promise<T>, signal: AbortSignal): Promise<T> {
  const onError = (error: unknown) => {
    if (!mayLackRoom(error)) throw error;
  };
  return retry(write, { backoff: ROOM_BACKOFF, signal, onError });
}

/** A full coordinator throttles children, so their writes time out. A worker that is cut off loses its session. */
function mayLackRoom(error: unknown): boolean {
  const code = codeOf(error);
  return (
    code === 'deadline_exceeded' ||
    code === 'blob_store_unavailable' ||
    code === 'history_unavailable' ||
    lacksRoom(error)
  );
}

/** Whether the coordinator has refused a write that may fit later. */
function lacksRoom(error: unknown): boolean {
  if (!(error instanceof ReeveError)) return false;
  if (error.code === 'coordinator_full') return error.facts.retryAfterMs !== undefined;
  return error.facts.reason === 'throttled_op' || lacksRoom(error.cause);
}
