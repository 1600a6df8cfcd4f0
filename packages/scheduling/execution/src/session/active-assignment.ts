import { invariant } from '@reeve/base';
import type { AssignedTask } from '@reeve/task-store';
import { runNumber } from '@reeve/task-store';
import {
  type Assignment,
  type Attempt,
  type AttemptResult,
  LOG_BYTES_MAX,
  type PastAttempt,
  parseWorkflowName,
  type RetryPolicy,
  SUCCESS_LOG_BYTES_MAX,
  type TaskError,
  type TaskId,
  type WorkerOrigin,
} from '@reeve/tasks';
import type { AttemptSpec } from '../attempt/attempt-spec.ts';
import type { OutputTail } from '../attempt/output-tail.ts';
import type { AttemptReport } from '../worker/worker-options.ts';
import type { EndedAttempt } from './log-completion.ts';

/** A readable assignment of this worker, and where it stands here. */
export interface ActiveAssignment {
  readonly taskId: TaskId;
  /** Changes when the task is to be cancelled. */
  assignment: Assignment;
  readonly fence: number;
  /** The creation of its assignment, or of its batch. */
  czxid: number;
  /** The batch in which it was given, while it has no assignment of its own. */
  batch: string | undefined;
  readonly retry: RetryPolicy;
  /** What is remembered of earlier attempts. */
  readonly history: readonly PastAttempt[] | undefined;
  /** Whose child the task is. */
  readonly parent: TaskId | undefined;
  /** None when it cannot run here at all. */
  readonly execution: AttemptSpec | undefined;
  /** When the task could first start, milliseconds since the epoch; 0 when it was not readable. */
  readonly dueAt: number;
  /**
   * `open`: waits or runs; `ending`: what has come of it is being written; `returning`: it is being handed back.
   * Forgotten when the engine has acknowledged that, so that a late read cannot start it again.
   */
  phase: 'open' | 'ending' | 'returning';
  /** It was given an assignment of its own while its end was being written: that is to go as well. */
  leftover: 'assignment' | undefined;
  /** The end of what it has written; none when that is nothing. */
  output: OutputTail | undefined;
  /** What is told of its attempt when its end is written. */
  report: AttemptReport | undefined;
}

const noRetry: RetryPolicy = { attemptsMax: 1, backoffMs: 0, backoffMaxMs: 0 };

/** What a worker holds for an assignment that it has read; `nowMs` is `performance.now()`. */
export function toActiveAssignment(task: AssignedTask, workerId: string, nowMs: number): ActiveAssignment {
  invariant(task.assignment.kind === 'found', 'only a readable assignment is held');
  const { value, czxid } = task.assignment;
  const execution = executionOf(task, { workerId, assignment: value, fence: czxid, queuedMs: nowMs });
  const spec = task.spec.kind === 'found' ? task.spec : undefined;
  // One literal: objects that are put together from parts cost a worker a tenth of its time.
  return {
    taskId: task.taskId,
    assignment: value,
    fence: czxid,
    czxid,
    batch: task.batch,
    retry: spec?.value.retry ?? noRetry,
    history: task.history,
    parent: spec?.value.parent,
    execution,
    dueAt: spec === undefined ? 0 : Math.max(spec.ctime, spec.value.notBefore),
    phase: 'open',
    leftover: undefined,
    output: undefined,
    report: undefined,
  };
}

interface Given {
  readonly workerId: string;
  readonly assignment: Assignment;
  readonly fence: number;
  readonly queuedMs: number;
}

/** What is to run; undefined when nobody can tell. */
function executionOf({ taskId, spec, batch, checkpoint }: AssignedTask, given: Given): AttemptSpec | undefined {
  if (spec.kind !== 'found') return undefined;
  const { workerId, assignment, fence, queuedMs } = given;
  const { queue, timeoutMs, work, repeat, schedule, trace } = spec.value;
  return {
    taskId,
    workerId,
    queue,
    attempt: assignment.attempt,
    fence,
    batch: batch ?? assignment.batch,
    timeoutMs,
    work,
    repeat,
    start: assignment.started === 'not_yet' ? 'announced' : undefined,
    schedule,
    trace,
    redriven: runNumber(spec.version, spec.value),
    checkpoint: { state: checkpoint?.state },
    queuedMs,
  };
}

/** An attempt that came to `result`; `startedAt` is by the coordinators' clock. */
export function attemptOf(
  { taskId, assignment, history, parent, batch, output }: ActiveAssignment,
  result: AttemptResult,
  { workerId, place, startedAt }: Pick<Attempt, 'workerId' | 'startedAt'> & { readonly place: WorkerOrigin },
): Attempt {
  const log = output?.toLog(result.kind === 'succeeded' ? SUCCESS_LOG_BYTES_MAX : LOG_BYTES_MAX);
  const { host, release } = place;
  return { taskId, workerId, assignment, host, release, history, parent, log, startedAt, batch };
}

/** What is told of an attempt that has ended so at `now`. */
export function reportOf(
  { execution, assignment, dueAt }: ActiveAssignment,
  ended: EndedAttempt,
  now: number,
): AttemptReport {
  const { attempt, result, ending } = ended;
  const { startedAt } = attempt;
  const error = result.kind === 'succeeded' ? undefined : result.error.code;
  const isFirst = assignment.attempt === 1 && dueAt > 0;
  return {
    queue: execution?.queue ?? '',
    handler: execution?.work.kind === 'handler' ? execution.work.handler : undefined,
    result: error === 'cancelled' ? error : result.kind,
    error,
    outcome: ending.kind === 'final' ? ending.status.outcome : undefined,
    ranMs: startedAt === undefined ? undefined : Math.max(0, now - startedAt),
    waitedMs: startedAt === undefined || !isFirst ? undefined : Math.max(0, startedAt - dueAt),
  };
}

/** Why a worker cannot even try a task; undefined when it can. */
export function validateAssignment(
  { spec }: AssignedTask,
  workerId: string,
  commands: 'allowed' | 'refused',
): TaskError | undefined {
  if (spec.kind === 'missing') return { code: 'spec_invalid', message: 'what was asked is not there any more' };
  if (spec.kind === 'unreadable') return { code: 'spec_invalid', message: spec.error.message };
  if (spec.value.work.kind === 'handler' || commands === 'allowed') return undefined;
  return { code: 'command_refused', message: `worker ${workerId} does not run commands` };
}

/** Whether it is a workflow that another worker has begun: cancelled, it has steps to end, and to clean up. */
export function isBegunWorkflow({ assignment, execution }: ActiveAssignment): boolean {
  const work = execution?.work;
  return assignment.attempt > 1 && work?.kind === 'handler' && parseWorkflowName(work.handler) !== undefined;
}
