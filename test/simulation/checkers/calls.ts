import type { Call, Moment, Violation } from '../history.ts';
import { type Run, readJob, type Task } from './task.ts';

type Finding = [rule: string, message: string];

const position = (moment: Moment | undefined) => moment?.position ?? Number.POSITIVE_INFINITY;
const REFUSALS: readonly unknown[] = ['task_not_finished', 'task_not_resumable', 'key_taken', 'retry_refused'];

const isDuring = (call: Call, moment: Moment) =>
  call.start.position < moment.position && moment.position < position(call.end);
const overlaps = (call: Call, from: Moment | undefined, until: Moment | undefined) =>
  position(from) < position(call.end) && call.start.position < position(until);

/** Checks what the SDK told a client about one task against the commit log. */
export function* checkCalls(taskId: string, task: Task | undefined, calls: readonly Call[]): Generator<Violation> {
  const runs = task?.runs ?? [];
  const findings = [
    ...calls.flatMap((call) => [...checkCall(call, runs, calls)]),
    ...checkStatuses(runs, calls),
    ...checkRetryCount(runs, calls),
    ...(task === undefined ? [] : checkCauses(task, calls)),
  ];
  for (const [rule, message] of findings) yield { rule, taskId, message };
}

function* checkCall(call: Call, runs: readonly Run[], calls: readonly Call[]): Generator<Finding> {
  const { method, error } = call;
  if (call.end === undefined) return;
  const begun = runs.filter(({ start }) => isDuring(call, start));
  if (method === 'submit' && error === undefined && !runs.some((run) => overlaps(call, run.start, run.removed))) {
    yield ['task-lost', 'submit() resolved, but the task was not stored'];
  }
  if (method !== 'retry') return;
  const rivals = calls.filter(
    (other) => other !== call && other.method === 'retry' && overlaps(other, call.start, call.end),
  );
  yield* checkRetry(call, { runs, begun: begun.length, rivals });
}

/**
 * A status is stale once a later run has begun or the caller has deleted the task. Retention does not outdate it: the
 * event that carries the status can reach a slow client after the deletion.
 */
function* checkStatuses(runs: readonly Run[], calls: readonly Call[]): Generator<Finding> {
  const deletes = calls.filter(({ method }) => method === 'delete');
  const outdatedAt = ({ removed }: Run, at: number) =>
    removed !== undefined && deletes.some((call) => isDuring(call, removed)) ? removed : runs[at + 1]?.start;
  for (const call of calls) {
    const { method, status } = call;
    if (method !== 'finished' || status === undefined) continue;
    const isCurrent = (run: Run, at: number) =>
      run.status?.finishedAt === status.finishedAt &&
      run.status.outcome === status.outcome &&
      overlaps(call, run.end, outdatedAt(run, at));
    if (!runs.some(isCurrent))
      yield ['stale-status', `finished() returned a ${status.outcome} status that was not current during the call`];
  }
}

/** Of two retries at once, only one resolves for each run. */
function* checkRetryCount(runs: readonly Run[], calls: readonly Call[]): Generator<Finding> {
  const resolved = calls.filter(({ method, end, error }) => method === 'retry' && end && error === undefined).length;
  const begun = runs.filter(({ isRetry }) => isRetry).length;
  if (resolved > begun) yield ['retry', `${resolved} calls of retry() resolved, and began ${begun} runs`];
}

interface RetryFacts {
  readonly runs: readonly Run[];
  /** The number of runs that began during the call. */
  readonly begun: number;
  /** The other retries during the call. */
  readonly rivals: readonly Call[];
}

function* checkRetry(call: Call, { runs, begun, rivals }: RetryFacts): Generator<Finding> {
  const expected = call.error === undefined ? 1 : 0;
  // Retention may delete the evidence of a retry whose reply was lost, and a timeout leaves the outcome unknown.
  const isCertain = [undefined, 'task_not_finished', 'key_taken', 'retry_refused'].includes(call.error);
  const others = rivals.filter(({ error }) => !REFUSALS.includes(error)).length;
  if (begun > (isCertain ? expected : 1) + others || begun < expected) {
    yield ['retry', `one retry() that answered ${call.error ?? 'ok'} began ${begun} runs`];
  }
  if (call.error === 'task_not_finished' && !runs.some((run) => overlaps(call, run.start, run.end))) {
    yield ['retry-refused', 'retry() answered task_not_finished, but the task was not unfinished during the call'];
  }
}

/** Each retried run needs a `retry()`, and each cancelled run a `cancel()` that was meant for it. */
function* checkCauses(task: Task, calls: readonly Call[]): Generator<Finding> {
  const { runs, spec } = task;
  const cancels = calls.filter(({ method }) => method === 'cancel');
  for (const run of runs) {
    // The retry of a durable parent also retries its failed children.
    if (
      run.isRetry &&
      spec.parent === undefined &&
      !calls.some((call) => call.method === 'retry' && isDuring(call, run.start))
    ) {
      yield ['retry', 'a run began outside any retry() call'];
    }
    // A workflow cancels its steps, and a unique task may replace another.
    if (
      run.status?.outcome !== 'cancelled' ||
      run.status.error?.code === 'replaced' ||
      spec.parent !== undefined ||
      readJob(task) !== undefined
    )
      continue;
    if (!cancels.some((call) => overlaps(call, run.start, run.end)))
      yield ['cancel', 'a run was cancelled without a cancel() during it'];
  }
}
