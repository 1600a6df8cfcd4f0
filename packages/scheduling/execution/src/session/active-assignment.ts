import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { invariant } from '@reeve/base';
import type { AssignedTask } from '@reeve/task-store';
import { runNumber } from '@reeve/task-store';
import {
  type Assignment,
  type Attempt,
  type AttemptResult,
  type Cancellation,
  hasBegun,
  isCancellation,
  isFirstAttempt,
  isSpare,
  isWorkflow as isWorkflowWork,
  LOG_BYTES_MAX,
  type PastAttempt,
  type Resumed,
  type RetryPolicy,
  type RetryRecord,
  retriesLeft,
  SUCCESS_LOG_BYTES_MAX,
  type TaskError,
  type TaskId,
  type WorkerOrigin,
} from '@reeve/tasks';
import type { AttemptReport } from '../worker/worker-options.ts';
import type { EndedAttempt } from './log-completion.ts';
import type { OutputRecorder } from './output-recorder.ts';

/** An assignment of this worker, and its local state. */
export interface ActiveAssignment {
  readonly taskId: TaskId;
  /** Replaced when a cancellation is requested. */
  assignment: Assignment;
  readonly fence: number;
  /** The czxid of the assignment or of its batch. */
  czxid: number;
  /** The batch that delivered the task, until the task gets an assignment of its own. */
  batch: string | undefined;
  readonly retry: RetryPolicy;
  /** Earlier attempts. */
  readonly history: readonly PastAttempt[] | undefined;
  readonly resumed: Resumed | undefined;
  /** The record that preceded this assignment. */
  readonly retryRecord: RetryRecord | undefined;
  readonly parent: TaskId | undefined;
  readonly keys: readonly string[] | undefined;
  readonly keepOrder: Attempt['keepOrder'];
  /** The keys that the task kept while it waited for this attempt. */
  readonly keptKeys: readonly string[] | undefined;
  readonly submittedAt: number;
  /** Whether an earlier attempt or run may have had effects. */
  readonly hasBegun: boolean;
  /** Undefined if the task spec is missing or unreadable. */
  readonly attemptSpec: AttemptSpec | undefined;
  /** When the task was first due, in epoch milliseconds. 0 if its spec is unreadable. */
  readonly dueAt: number;
  /**
   * `open`: queued or running. `ending`: its result is being written. `returning`: it is being handed back. The entry
   * stays until the coordinator acknowledges the write, so that a late read cannot start the task again.
   */
  phase: 'open' | 'ending' | 'returning';
  /** Its batch was dissolved while its result was being written, so the new assignment has to be deleted too. */
  hasLeftoverAssignment: boolean;
  /** The handler's output, if there is any. */
  output: OutputRecorder | undefined;
  /** Passed to `onAttempt` once the result is written. */
  report: AttemptReport | undefined;
}

const NO_RETRY: RetryPolicy = { attemptsMax: 1, backoffMs: 0, backoffMaxMs: 0 };

/** The worker that received an assignment. */
type Receiver = Pick<AttemptSpec, 'workerId' | 'release'>;

/** @param nowMs by `performance.now()` */
export function toActiveAssignment(
  task: AssignedTask,
  { workerId, release }: Receiver,
  nowMs: number,
): ActiveAssignment {
  invariant(task.assignment.kind === 'found', 'only a readable assignment is held');
  const { value, czxid } = task.assignment;
  const attemptSpec = toAttemptSpec(task, { workerId, release, assignment: value, fence: czxid, queuedMs: nowMs });
  const spec = task.spec.kind === 'found' ? task.spec : undefined;
  // A single literal: building this object from spreads cost a worker a tenth of its CPU time.
  return {
    taskId: task.taskId,
    assignment: task.cancellation === undefined ? value : withCancellation(value, task.cancellation),
    fence: czxid,
    czxid,
    batch: task.batch,
    retry: spec?.value.retry ?? NO_RETRY,
    history: task.history,
    resumed: task.resumed,
    retryRecord: task.retry,
    parent: spec?.value.parent,
    keys: spec?.value.keys,
    keepOrder: spec?.value.keepOrder,
    keptKeys: task.progress?.keptKeys,
    submittedAt: spec?.value.submittedAt ?? 0,
    hasBegun: hasBegun({ wasAttempted: !isFirstAttempt(value), hasJournal: task.hasJournal === true }),
    attemptSpec,
    dueAt: spec === undefined ? 0 : Math.max(spec.ctime, spec.value.notBefore),
    phase: 'open',
    hasLeftoverAssignment: false,
    output: undefined,
    report: undefined,
  };
}

/** Returns the assignment as it is once the primary has relayed the request. */
export function withCancellation(assignment: Assignment, cancellation: Cancellation): Assignment {
  return { ...assignment, cancel: 'requested', ...(Object.keys(cancellation).length > 0 && { cancellation }) };
}

interface Delivery extends Receiver {
  readonly assignment: Assignment;
  readonly fence: number;
  readonly queuedMs: number;
}

function toAttemptSpec(
  { taskId, spec, batch, checkpoint, progress, resumed, hasStreams, hasJournal, retry: earlier }: AssignedTask,
  delivery: Delivery,
): AttemptSpec | undefined {
  if (spec.kind !== 'found') return undefined;
  const { workerId, release, assignment, fence, queuedMs } = delivery;
  const { queue, timeoutMs, work, repeat, schedule, trace, tags, retry } = spec.value;
  return {
    taskId,
    workerId,
    release,
    queue,
    submittedAt: spec.value.submittedAt,
    attempt: assignment.attempt,
    fence,
    batch: batch ?? assignment.batch,
    bundleId: assignment.bundle?.id,
    timeoutMs,
    work,
    repeat,
    start: assignment.started === 'not_yet' ? 'announced' : undefined,
    schedule,
    shard: spec.value.shard,
    needs: spec.value.needs,
    sensitive: spec.value.sensitive,
    encryptionKeyId: spec.value.encryptionKeyId,
    cipher: undefined,
    holdsLimits: spec.value.keys !== undefined || spec.value.needs !== undefined ? true : assignment.isQueueLimited,
    trace,
    tags,
    fairnessKey: spec.value.fairnessKey,
    retainMs: spec.value.retainMs,
    isChild: spec.value.parent === undefined ? undefined : true,
    pinnedTo: spec.value.pinnedTo,
    retriesLeft: retriesLeft(assignment, retry) + (isSpare(assignment.guard, earlier?.spares) ? 1 : 0),
    deferrals: progress?.deferrals || undefined,
    resumptions: resumed?.resumptions,
    run: runNumber(spec.version, spec.value),
    restarts: spec.value.restarted?.count,
    checkpoint: { state: checkpoint?.state, stateBlob: checkpoint?.stateBlob, payload: checkpoint?.payload },
    hasStreams,
    hasJournal,
    queuedMs,
  };
}

/** `startedAt` is on the coordinator's clock. */
export function toAttempt(
  active: ActiveAssignment,
  result: AttemptResult,
  { workerId, origin, startedAt }: Pick<Attempt, 'workerId' | 'startedAt'> & { readonly origin: WorkerOrigin },
): Attempt {
  const { output, attemptSpec } = active;
  const isHealthy = result.kind === 'succeeded' || result.retry === 'resume';
  // A command's result or error has both streams, so its log is needed only for their order.
  const isCommand = attemptSpec?.work.kind === 'command';
  const logged = isCommand && !output?.isInterleaved ? undefined : output;
  const recorded = logged?.finish(isHealthy && !isCommand ? SUCCESS_LOG_BYTES_MAX : LOG_BYTES_MAX);
  return {
    taskId: active.taskId,
    workerId,
    assignment: active.assignment,
    host: origin.host,
    release: origin.release,
    history: active.history,
    resumed: active.resumed,
    parent: active.parent,
    log: recorded?.log,
    logBytes: recorded?.logBytes,
    logged: recorded?.logged,
    retainMs: attemptSpec?.retainMs,
    startedAt,
    batch: active.batch,
    deferrals: attemptSpec?.deferrals,
    spares: active.retryRecord?.spares,
    keys: active.keys,
    keepOrder: active.keepOrder,
    keptKeys: active.keptKeys,
  };
}

export function toAttemptReport(
  { attemptSpec, assignment, dueAt, submittedAt }: ActiveAssignment,
  ended: EndedAttempt,
  now: number,
): AttemptReport {
  const { attempt, completion } = ended;
  // A restart is stored as a suspension, but its run has succeeded.
  const result: AttemptResult = completion.restart ? { kind: 'succeeded', result: undefined } : ended.result;
  const { startedAt } = attempt;
  const recorded =
    completion.kind === 'final' && completion.status.outcome === 'failed' ? completion.status : undefined;
  const error = result.kind === 'succeeded' ? undefined : (recorded?.error ?? result.error).code;
  const isFirst = isFirstAttempt(assignment) && dueAt > 0;
  const isResumed = attemptSpec?.hasJournal === true;
  return {
    queue: attemptSpec?.queue ?? '',
    handler: attemptSpec?.work.kind === 'handler' ? attemptSpec.work.handler : undefined,
    result: result.kind === 'failed' && isCancellation(result.error) ? 'cancelled' : result.kind,
    error,
    outcome: completion.kind === 'final' ? completion.status.outcome : undefined,
    ranMs: startedAt === undefined ? undefined : Math.max(0, now - startedAt),
    waitedMs: startedAt === undefined || !isFirst ? undefined : Math.max(0, startedAt - dueAt),
    durable: isResumed || attempt.durable !== undefined ? { isResumed, submittedAt } : undefined,
  };
}

/** Returns the error that prevents this worker from starting the task, if any. */
export function validateAssignment(
  { spec, isSuperseded }: AssignedTask,
  workerId: string,
  commands: 'allowed' | 'refused',
): TaskError | undefined {
  if (spec.kind === 'missing') return { code: 'spec_invalid', message: 'The task spec no longer exists' };
  if (spec.kind === 'unreadable') return { code: 'spec_invalid', message: spec.error.message };
  if (isSuperseded) return { code: 'replaced', message: 'Not retried, because a newer task has the same debounce key' };
  if (spec.value.work.kind === 'handler' || commands === 'allowed') return undefined;
  return { code: 'command_refused', message: `Worker ${workerId} does not run commands. Start it with --commands.` };
}

export function isWorkflow({ attemptSpec }: ActiveAssignment): boolean {
  return attemptSpec !== undefined && isWorkflowWork(attemptSpec);
}
