/* Guarantee 9, and its counterpart for the other outcomes: each final status has a cause in what the handler did. */
import type { TaskStatus } from '@reeve/sdk';
import type { Pass } from '../../swarm/observations.ts';
import { isDeadlocked } from './deadlocks.ts';
import { hasFailed, listWaits, toPolicy } from './due.ts';
import {
  type Evidence,
  type Finding,
  findCancellation,
  findPeriod,
  listPassesOfWork,
  listUndos,
  type Subject,
} from './subject.ts';
import { CLOCK_ERROR_MS, NEVER, positionOf, SLACK_MS, timeOf } from './timing.ts';

/** A repeatable task ends as `lost` with this many lost workers. */
const WORKERS_LOST = 6;

const EXPECTED_ERRORS = [
  'own',
  'deferred',
  'aborted',
  'step_failed',
  'task_failed',
  'task_cancelled',
  'task_expired',
  'task_lost',
];

/** A clean-up whose attempt times out continues, this many times beyond the task's retries. */
const CLEAN_UP_RETRIES = 3;

function countCleanUpRetries(subject: Subject, evidence: Evidence): number {
  const timeouts = subject.run.retryWrites.filter(
    ({ lastError, suspended, commit }) =>
      lastError?.code === 'timed_out' && !suspended && commit.atMs > findCancellation(subject, evidence).from,
  );
  return subject.kind === 'durable' ? Math.min(CLEAN_UP_RETRIES, timeouts.length) : 0;
}

export function* checkOutcome(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { run, args, passes, kind } = subject;
  const { status } = run;
  const failures = listWaits(subject, evidence).filter(({ cause }) => cause === 'backoff').length;
  if (args.once && passes.length > 1) yield ['at-most-once', `started ${passes.length} times in one run`];
  // Bulk retries and restores read only the spec.
  if (args.once && passes.length > 0 && subject.task.spec.repeat !== 'once' && !subject.task.spec.handlerOnce)
    yield ['at-most-once', 'started, and its spec does not say that it is an at-most-once task'];
  if (kind !== 'fan-out' && failures >= toPolicy(subject).attempts + countCleanUpRetries(subject, evidence))
    yield ['retry-policy', `was retried after ${failures} failures`];
  yield* checkPasses(subject, evidence);
  if (kind !== 'fan-out' && evidence.calm.covers(subject)) yield* checkCounters(subject, evidence);
  if (status?.outcome === 'cancelled') yield* checkCancelled(subject, status, evidence);
  if (status?.outcome === 'lost' && (evidence.calm.covers(subject) || (!args.once && run.claims.length < WORKERS_LOST)))
    yield ['outcome', `ended as lost after ${run.claims.length} assignments`];
  if (kind === 'fan-out') return;
  if (status?.error?.errorCode === 'task_deadlock' && isDeadlocked(subject, subject.to, evidence)) return;
  if (
    status?.error?.code === 'step_changed' &&
    (hasChangedChild(subject, evidence) || hasSkippedWork(subject, evidence))
  )
    return;
  if (status?.outcome === 'succeeded') yield* checkSuccess(subject, status);
  if (status?.outcome === 'failed') yield* checkFailure(subject, { status, failures: failures + 1 });
}

/**
 * Whether a manual retry has run an undone step again, and then passed another payload to a child that it has kept. That of a
 * generated child says whether it is attached, which it is not after a cancellation.
 */
function hasChangedChild({ identity, passes, from }: Subject, { subjects, submissions }: Evidence): boolean {
  const earlier = subjects.filter((other) => other.identity === identity && other.from < from);
  const listJobs = (some: readonly Pass[]) =>
    submissions.flatMap(({ pass, job }) => (pass && some.includes(pass) ? job : []));
  const kept = listJobs(earlier.flatMap((run) => run.passes));
  return (
    earlier.some(({ undoFrom }) => undoFrom < NEVER) &&
    listJobs(passes).some((job) =>
      kept.some(({ name, isAttached }) => name === job.name && isAttached !== job.isAttached),
    )
  );
}

/** Whether the last pass has got past an error outside steps, and so missed the calls that had reacted to it. */
function hasSkippedWork(subject: Subject, evidence: Evidence): boolean {
  const { calls = [] } = subject.passes.at(-1) ?? {};
  return listPassesOfWork(subject, evidence)
    .flatMap((pass) => pass.calls)
    .some(
      ({ kind, name, handles }) =>
        kind !== 'decision' && handles?.code === 'own' && !calls.some((call) => call.name === name),
    );
}

/** After its final error, a handler waits for its other branches. One of those may have deferred the task, or may retry an undo. */
function hasUnfinishedBranch({ executions, end }: Pass): boolean {
  return executions.some(
    (one) =>
      one.outcome === 'deferred' ||
      (positionOf(one.end) > positionOf(end) && one.undoes !== undefined && hasFailed(one)),
  );
}

function* checkPasses(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { passes, args, part, kind } = subject;
  for (const [i, pass] of passes.entries()) {
    const { fence, gpus, error, restoredFence } = pass;
    const earlier = passes.slice(0, i);
    const previous = earlier.at(-1);
    const shard = args.shard ? 1 : args.shards ? Number(part) : undefined;
    const deferrals = listWaits(subject, evidence).filter(
      ({ cause, from }) => cause === 'deferral' && from <= pass.start.atMs,
    );
    const saved = earlier.findLast((one) => one.saved !== undefined)?.fence ?? 0;
    if (pass.shard !== shard) yield ['fan-out', `ran as shard ${pass.shard} instead of ${shard}`];
    if (pass.shardCount !== (args.shard ? 4 : args.shards))
      yield ['fan-out', `ran as one of ${pass.shardCount} shards`];
    if (gpus.length !== (args.gpu ?? 0)) yield ['devices', `got ${gpus.length} of ${args.gpu ?? 0} GPUs`];
    if (error !== undefined && !isExpected(pass)) yield ['unexpected-error', `the handler got the error ${error.code}`];
    if (fence <= (previous?.fence ?? 0)) yield ['fence', `started with fence ${fence} after ${previous?.fence}`];
    if (pass.deferrals !== deferrals.length && evidence.calm.covers(subject))
      yield ['deferral', `has ${deferrals.length} deferrals, and its context says ${pass.deferrals}`];
    if (
      kind === 'plain' &&
      (Number(restoredFence ?? 0) < saved || (restoredFence && !earlier.some((one) => one.fence === restoredFence)))
    )
      yield ['checkpoint', `fence ${fence} received the checkpoint of ${restoredFence}; the last saved is ${saved}`];
    if (previous !== undefined && kind === 'plain' && isFinal(previous) && evidence.calm.covers(subject))
      yield ['retry-policy', 'ran again after it had returned or thrown DoNotRetry'];
    if (
      previous?.error?.code === 'step_failed' &&
      pass.start.atMs < findCancellation(subject, evidence).from - CLOCK_ERROR_MS &&
      !previous.abort &&
      !hasUnfinishedBranch(previous) &&
      evidence.calm.covers(subject)
    )
      yield ['retry-policy', 'ran again after a step had failed for good'];
    const sharer = gpus.length > 0 ? findDeviceSharer(pass, evidence) : undefined;
    if (sharer !== undefined) yield ['devices', `shared a GPU with ${sharer.task.id}`];
  }
}

/** Without faults, the numbers in the context and in the status count the passes and the waits between them. */
function* checkCounters(subject: Subject, evidence: Evidence): Generator<Finding> {
  const {
    passes,
    undoPasses,
    run: { status },
  } = subject;
  for (const [i, { attempt }] of [...passes, ...undoPasses].sort((a, b) => a.fence - b.fence).entries()) {
    if (attempt !== i + 1) yield ['counters', `pass ${i + 1} had the attempt number ${attempt}`];
  }
  if (status?.outcome !== 'succeeded' && status?.outcome !== 'failed') return;
  const count = (wanted: string) => listWaits(subject, evidence).filter(({ cause }) => cause === wanted).length;
  const deferredUndos = undoPasses.filter((pass) => listUndos([pass]).at(-1)?.outcome === 'deferred').length;
  const expected = {
    attempts: passes.length + undoPasses.length,
    deferrals: count('deferral') + deferredUndos,
    resumptions: count('suspension') + count('undo') - deferredUndos,
  };
  for (const name of ['attempts', 'deferrals', 'resumptions'] as const) {
    if ((status[name] ?? 0) !== expected[name])
      yield ['counters', `had ${expected[name]} ${name}, and its status says ${status[name]}`];
  }
}

/** The checkers of submits and waits decide whether `task_deadlock` and `task_unknown` have a cause. */
function isExpected({ error, abort }: Pass): boolean {
  // `context.save()` rejects when the worker gives up the attempt.
  if (error?.code === 'attempt_over') return abort !== undefined;
  return [...EXPECTED_ERRORS, 'task_deadlock', 'task_unknown'].includes(error?.code ?? '');
}

function isFinal({ end, error, abort, executions }: Pass): boolean {
  return end !== undefined && abort === undefined && (error === undefined || isPermanent({ error, executions }));
}

function isPermanent({ error, executions }: Pick<Pass, 'error' | 'executions'>): boolean {
  return (
    error?.code === 'own' &&
    executions.some(({ value, instruction }) => value === error.cause && instruction.args.permanent)
  );
}

function findDeviceSharer(pass: Pass, evidence: Evidence): Subject | undefined {
  const { subjects, calm } = evidence;
  const atMs = pass.start.atMs;
  return subjects.find((subject) =>
    subject.passes.some((other) => {
      const { from, to } = findPeriod(other, subject);
      const shares = other.process === pass.process && other.gpus.some((gpu) => pass.gpus.includes(gpu));
      const isRunning = atMs < Math.min(to, findDeferralEnd(other));
      if (other.start.position >= pass.start.position || !shares || !isRunning) return false;
      // A worker abandons a suspended handler before it writes the suspension.
      const isSuspended =
        listWaits(subject, evidence).some((wait) => wait.cause === 'suspension' && wait.from === to) &&
        to - atMs < SLACK_MS &&
        [...other.executions, ...other.calls.filter(({ end }) => end)].every(({ end }) => timeOf(end) <= atMs);
      return !isSuspended && calm.covers({ from, to: atMs });
    }),
  );
}

/** A step that defers its task abandons the handler, so the pass has no end of its own. It ends with its last step. */
function findDeferralEnd({ executions }: Pass): number {
  return executions.at(-1)?.outcome === 'deferred' ? Math.max(...executions.map(({ end }) => timeOf(end))) : NEVER;
}

function* checkSuccess({ passes, to, journal }: Subject, { result }: TaskStatus): Generator<Finding> {
  const last = passes.at(-1);
  if (last?.end === undefined || last.error !== undefined || result !== `fence ${last.fence}`)
    return yield ['result', `succeeded with "${result}", which is not the result of its last pass`];
  if (timeOf(last.abort) < last.end.atMs) yield ['result', 'succeeded although its attempt was aborted'];
  for (const { kind, name, isForked, error, end } of last.calls) {
    if (kind !== 'step' || (end !== undefined && error === undefined)) continue;
    const state = journal.findLast(({ entry, commit }) => entry.name === name && commit.atMs <= to)?.entry.state;
    const isRunning = last.executions.some(
      (one) => one.name === name && timeOf(one.end) > to && timeOf(one.abort) === NEVER,
    );
    if (isRunning || (isForked && state !== 'succeeded'))
      yield ['work-undone', `succeeded while step ${name} was ${isRunning ? 'running' : (state ?? 'not recorded')}`];
  }
}

function hasFailedUndo({ passes, undoPasses, undoFrom, children }: Subject): boolean {
  const undos = listUndos([...passes, ...undoPasses]).filter(({ start }) => start.atMs < undoFrom);
  return undos.some(hasFailed) || children.some(({ run }) => run.status?.error?.undoFailed);
}

function* checkFailure(
  subject: Subject,
  { status, failures }: { status: TaskStatus; failures: number },
): Generator<Finding> {
  const last = subject.passes.at(-1);
  const { code, message } = status.error ?? {};
  const fail = (problem: string): Finding => ['outcome', `failed with ${code} ${problem}: ${message}`];
  // A failed undo fails the run, also one of an earlier run or in a child.
  if (status.error?.undoFailed && hasFailedUndo(subject)) return;
  if (last === undefined) return yield fail('without a start');
  // `checkCancellation` decides whether this had a cause.
  if (code === 'step_limit') return;
  const hasOpenSteps = last.calls.some(
    ({ kind, end, error }) => kind === 'step' && (error !== undefined || timeOf(end) > timeOf(last.end)),
  );
  if (code === 'step_failed' || (last.end !== undefined && last.error === undefined && last.abort === undefined)) {
    if (!hasOpenSteps) yield fail('although its steps succeeded');
  } else if (code === 'timed_out' && subject.args.timeoutMs === undefined) yield fail('without a timeout');
  else if (code !== 'timed_out' && last.error === undefined) yield fail('although its handler did not throw');
  else if (
    code === 'timed_out' &&
    subject.kind === 'durable' &&
    last.executions.some(({ step, abort }) => step && abort?.isTimeout)
  )
    yield ['step-policy', 'a step timed out, and neither its retry policy nor the handler got the failure'];
  else if (last.error?.code === 'deferred' && code !== 'timed_out' && !subject.args.once)
    yield ['deferral', 'failed because it deferred itself'];
  else if (failures < toPolicy(subject).attempts && !isPermanent(last))
    yield ['retry-policy', `failed after ${failures} of ${toPolicy(subject).attempts} attempts: ${message}`];
}

function* checkCancelled(subject: Subject, { error }: TaskStatus, evidence: Evidence): Generator<Finding> {
  if (error?.code === 'replaced') return;
  const { from } = findCancellation(subject, evidence);
  const toleranceMs = evidence.calm.covers(subject) ? CLOCK_ERROR_MS : 10 * CLOCK_ERROR_MS;
  if (subject.to < from - toleranceMs) yield ['cancel', `was cancelled without a cause: ${error?.message}`];
}
