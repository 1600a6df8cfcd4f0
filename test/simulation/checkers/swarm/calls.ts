/* What each call of a context may return, and when: steps and their policies, sleeps, signals and children. */
import { isDeepStrictEqual } from 'node:util';
import { parseChildEntryName } from '@reeve/tasks/journal';
import { toSignalTimeoutMs } from '../../swarm/interpreter.ts';
import type { ContextCall, Execution } from '../../swarm/observations.ts';
import { ANSWER } from '../../swarm/signal-sender.ts';
import { countAbandoned, findHeldUntilMs } from './blockers.ts';
import { isDeadlocked } from './deadlocks.ts';
import {
  type Caller,
  findBeginMs,
  findClosedMs,
  findEndMs,
  findJoinPauseMs,
  findPendingSignalMs,
  findReplayPauseMs,
  findSettleMs,
  hasFailed,
  toBackoff,
  toPolicy,
} from './due.ts';
import {
  type Evidence,
  type Finding,
  findCancellation,
  findPeriod,
  findPreviousRun,
  findRetry,
  listPassesOfWork,
  listUndos,
  outlastsError,
  type Subject,
} from './subject.ts';
import { CLOCK_ERROR_MS, formatMs, NEVER, overlap, type Period, positionOf, SLACK_MS, timeOf } from './timing.ts';

/** A task that only waits is suspended after 2 s, and a little more for each child that it awaits. */
const LINGER_MS = 2_200;

const CHILD_ERRORS: Readonly<Record<string, string>> = {
  failed: 'task_failed',
  cancelled: 'task_cancelled',
  expired: 'task_expired',
  lost: 'task_lost',
};

export function* checkContextCalls(subject: Subject, evidence: Evidence): Generator<Finding> {
  const cancelled = findCancellation(subject, evidence);
  const pauseMs = findReplayPauseMs(subject, evidence) + findJoinPauseMs(subject, evidence);
  for (const pass of subject.passes) {
    const caller = { subject, evidence, pass };
    const held = findPeriod(pass, subject);
    // A pass that is about to end waits for its running steps, and settles nothing more.
    const deferred = pass.executions.filter(({ outcome }) => outcome === 'deferred').map(({ end }) => timeOf(end));
    const fatal = listUndos([pass]).filter((undo) => hasFailedForGood(undo, subject));
    const openMs = Math.min(held.to, ...deferred, ...fatal.map(findEndMs));
    const activeMs = Math.min(openMs, timeOf(pass.abort), cancelled.from);
    for (const call of pass.calls.filter(({ kind }) => kind !== 'decision')) {
      // An outcome or a step's retry may follow a suspension, which is held back while an abandoned try keeps the task's limits.
      const tries = pass.executions.filter(
        ({ name, abort }) => abort !== undefined && (name === call.name || call.end === undefined),
      );
      const heldMs = tries.map((one) => findHeldUntilMs(one, subject, evidence));
      // Outcomes keep their order, so those behind a failure wait for its undo too.
      const undone = pass.calls.filter(
        (other) => positionOf(other.end) <= positionOf(call.end) && isBeingUndone(other, caller),
      );
      const dueMs = Math.max(...[call, ...undone].map((one) => findSettleMs(one, caller)), ...heldMs) + pauseMs;
      const pending = { from: dueMs, to: Math.min(timeOf(call.end), call.isCleanUp ? openMs : activeMs) };
      if (evidence.calm.findWindow(pending, SLACK_MS, (window) => isWaitingToResume(window, caller)) !== undefined)
        yield ['call-late', `${call.kind} ${call.name} was still waiting long after ${formatMs(dueMs)}`];
      if (call.end !== undefined && timeOf(call.end) <= held.to) yield* checkSettled(call, caller);
    }
    if (subject.kind !== 'durable') continue;
    const awaited = evidence.subjects.filter(
      (other) => other.parent === subject || pass.calls.some(({ taskIds }) => taskIds?.includes(other.task.id)),
    );
    const isWorking = (window: Period) =>
      pass.executions.some((execution) =>
        overlap({ from: execution.start.atMs, to: findHeldUntilMs(execution, subject, evidence) }, window),
      ) ||
      pass.calls.some(({ end }) => overlap({ from: timeOf(end), to: timeOf(end) }, window)) ||
      isWaitingForSlot(window, caller) ||
      awaited.some(({ to }) => overlap({ from: to, to }, window)) ||
      [...evidence.signals, ...evidence.answers].some(
        ({ taskId, start }) => taskId === pass.taskId && overlap({ from: start.atMs, to: start.atMs }, window),
      );
    const idle = evidence.calm.findWindow(held, LINGER_MS + pauseMs + SLACK_MS, isWorking);
    if (idle !== undefined) yield ['not-suspended', `only waited from ${formatMs(idle.from)} on, and kept its worker`];
  }
  if (subject.kind === 'durable') yield* checkStepPolicies(subject, evidence);
  if (subject.kind === 'durable') yield* checkSignalOrder(subject, evidence);
}

/** A pass that has lent its slot during a wait starts its next step only when it has one again. */
function isWaitingForSlot(window: Period, caller: Caller): boolean {
  const { pass } = caller;
  const isDue = ({ kind, name, start }: ContextCall) =>
    kind === 'step' &&
    overlap({ from: start.atMs, to: pass.executions.find((one) => one.name === name)?.start.atMs ?? 0 }, window);
  return pass.calls.some(isDue) && isWorkerFull(window, caller);
}

/** Nor does it receive the result of a child before that, or the outcomes that follow it. */
function isWaitingToResume(window: Period, caller: Caller): boolean {
  const isOpen = ({ kind, start, end }: ContextCall) =>
    kind === 'result' && overlap({ from: start.atMs, to: timeOf(end) }, window);
  return caller.pass.calls.some(isOpen) && isWorkerFull(window, caller);
}

function isWorkerFull(window: Period, { subject, evidence, pass }: Caller): boolean {
  const isBeside = (other: Subject) =>
    other !== subject && other.assignments.some((one) => one.worker === pass.process && overlap(one, window));
  return evidence.subjects.filter(isBeside).length + countAbandoned(pass.process, window, evidence) >= evidence.slots;
}

function hasFailedForGood(execution: Execution, subject: Subject): boolean {
  const { instruction, step } = execution;
  return (
    hasFailed(execution) &&
    (Boolean(instruction.args.permanent) || step?.attempt === toPolicy(subject, instruction).attempts)
  );
}

function isBeingUndone({ name }: ContextCall, { subject }: Caller): boolean {
  return listUndos(subject.passes).some(
    ({ undoes }) => undoes?.step === name || `${parseChildEntryName(undoes?.step ?? '')}.`.startsWith(`${name}.`),
  );
}

function* checkSettled(call: ContextCall, caller: Caller): Generator<Finding> {
  const { kind, name, error, instruction } = call;
  const { subject, evidence, pass } = caller;
  if (error?.code === 'aborted') {
    const isAbandoned = subject.kind === 'plain' && pass.abort !== undefined;
    if (
      !isAbandoned &&
      !outlastsError(call, pass) &&
      timeOf(call.end) < findCancellation(subject, evidence).from - CLOCK_ERROR_MS &&
      !isReplaced(subject)
    )
      yield ['aborted', `${kind} ${name} was aborted without a cancellation`];
    // A replay delivers recorded outcomes at once, so it may make the same call after it has seen the cancellation.
    const { isCleanUp } =
      subject.passes.flatMap(({ calls }) => calls).find((one) => one.name === name && one.error?.code === 'aborted') ??
      call;
    if (kind === 'step' && (isCleanUp || instruction.args.shielded))
      yield ['clean-up', `step ${name} was aborted, although a cancellation must not interrupt it`];
  } else if (kind === 'result') yield* checkChildResult(call, caller);
  else if (kind === 'step') yield* checkStepFailure(call, caller);
  else if (error !== undefined) yield ['unexpected-error', `${kind} ${name} rejected with ${error.code}`];
  else yield* checkWait(call, caller);
}

const isReplaced = ({ run, args }: Subject) => args.debounceMs && run.status?.error?.code === 'replaced';

function* checkStepFailure(
  { name, error, instruction, end }: ContextCall,
  { subject, evidence }: Caller,
): Generator<Finding> {
  if (error === undefined) return;
  if (error.code !== 'step_failed') return yield ['unexpected-error', `step ${name} rejected with ${error.code}`];
  const failures = subject.passes
    .flatMap(({ executions }) => executions)
    .filter(
      (one) => one.name === name && one.start.atMs <= timeOf(end) && (hasFailed(one) || one.outcome === 'failed'),
    );
  const before = listPassesOfWork(subject, evidence)
    .flatMap(({ executions }) => executions)
    .filter((one) => one.name === name && one.start.atMs < subject.from && hasFailed(one));
  // A manual retry may keep a failure that the handler has caught. The run in which it occurred has checked it.
  const final = subject.journal.findLast(({ entry, commit }) => entry.name === name && commit.atMs <= timeOf(end));
  // A retry with `keep` rewrites the entry.
  const original = subject.journal.find(
    ({ entry }) => entry.name === name && entry.state === 'failed' && entry.finishedAt === final?.entry.finishedAt,
  );
  const isKept = final?.entry.state === 'failed' && (original ?? final).commit.atMs < subject.from;
  const isNamed = isDeepStrictEqual(findPreviousRun(subject, evidence)?.passes.at(-1)?.error, error);
  const mustReopen =
    findRetry(subject)?.repeatsCaught || (isNamed && evidence.calm.covers({ from: 0, to: subject.from }));
  if (isKept && !mustReopen) return;
  const { attempts } = toPolicy(subject, instruction);
  const isPermanent = instruction.args.permanent && failures.some(({ outcome }) => outcome === 'failed');
  if (failures.length === 0 || (failures.length + before.length < attempts && !isPermanent))
    yield ['step-policy', `step ${name} failed for good after ${failures.length} of ${attempts} attempts`];
  else if (!failures.some(({ value, abort }) => abort?.isTimeout || value === error.cause))
    yield ['step-error', `the error of step ${name} has the code ${JSON.stringify(error.cause)}, which it never threw`];
}

function* checkWait(call: ContextCall, caller: Caller): Generator<Finding> {
  const { kind, name, value, instruction } = call;
  const { subject, evidence } = caller;
  if (call.isCleanUp && !subject.run.isRetry)
    yield ['clean-up', `${kind} ${name} did not reject after the cancellation`];
  if (value !== undefined) return instruction.args.answers ? undefined : yield* checkReceived(call, caller);
  const first = (hasLostToFatalStep(call, caller) ? subject.passes : listPassesOfWork(subject, evidence))
    .flatMap(({ calls }) => calls)
    .find((one) => one.name === name);
  const durationMs = kind === 'sleep' ? (instruction.args.ms ?? 0) : toSignalTimeoutMs(instruction);
  const dueMs = timeOf(first?.start) + (durationMs ?? Number.POSITIVE_INFINITY);
  if (
    timeOf(call.end) < dueMs - CLOCK_ERROR_MS &&
    evidence.calm.covers({ from: timeOf(first?.start), to: timeOf(call.end) })
  )
    yield ['wait-early', `${kind} ${name} ended ${formatMs(dueMs - timeOf(call.end))} early`];
  // A manual retry may keep a timeout. The run in which it occurred has checked it.
  const final = subject.journal.findLast(({ entry, commit }) => entry.name === name && commit.atMs <= timeOf(call.end));
  const isSame = ({ entry }: Subject['journal'][number]) =>
    entry.name === name && entry.finishedAt === final?.entry.finishedAt;
  if (final?.entry.state === 'succeeded' && timeOf(subject.journal.find(isSame)?.commit) < subject.from) return;
  if (
    kind === 'signal' &&
    findPendingSignalMs(call, caller) < Math.min(dueMs, findClosedMs(call), findRivalMs(call, caller)) - SLACK_MS
  )
    yield ['signal', `wait ${name} timed out, although its signal had arrived`];
}

/** Whether the last run has failed with the error of a step that beat this sleep. The retry has to restart it. */
function hasLostToFatalStep({ kind, name }: ContextCall, { subject, evidence }: Caller): boolean {
  if (kind !== 'sleep' || !subject.run.isRetry) return false;
  const previous = evidence.subjects.findLast(
    ({ identity, from }) => identity === subject.identity && from < subject.from,
  );
  if (previous?.run.status?.error?.code !== 'step_failed') return false;
  const { calls = [], error } = previous.passes.at(-1) ?? {};
  const sleep = calls.find((one) => one.name === name && (one.end === undefined || one.error !== undefined));
  const fatal = calls.find((one) => one.error?.code === 'step_failed' && isDeepStrictEqual(one.error, error));
  const hasEnded = (race: NonNullable<ContextCall['races']>[number]) => timeOf(race.end) === timeOf(fatal?.end);
  return sleep?.races?.some((race) => fatal?.races?.includes(race) && hasEnded(race)) === true;
}

/** When the signal or step result that has beaten the wait was stored. A task that is not running sees it much later. */
function findRivalMs({ races = [] }: ContextCall, { subject, evidence, pass }: Caller): number {
  const winners = pass.calls.filter(({ end, races: own = [] }) =>
    own.some((race) => races.includes(race) && positionOf(end) < positionOf(race.end)),
  );
  const signals = evidence.signals.filter(
    ({ taskId, payload }) =>
      taskId === subject.task.id && winners.some(({ kind, value }) => kind === 'signal' && value === payload),
  );
  const results = subject.journal.filter(
    ({ entry }) =>
      entry.state === 'succeeded' &&
      winners.some(({ kind, name, value }) => kind === 'step' && name === entry.name && value === entry.value),
  );
  return Math.min(
    NEVER,
    ...signals.map(({ accepted }) => timeOf(accepted)),
    ...results.map(({ commit }) => commit.atMs),
  );
}

function* checkReceived(call: ContextCall, caller: Caller): Generator<Finding> {
  const { name, value, instruction, end } = call;
  const { subject, evidence } = caller;
  const sentMs = timeOf(
    evidence.signals.find(({ taskId, payload }) => taskId === subject.task.id && payload === value)?.start,
  );
  const fail = (problem: string): Finding => ['signal', `wait ${name} received ${value}, which was ${problem}`];
  if (sentMs > timeOf(end) || instruction.args.unsent) return yield fail('not sent to it');
  const beginMs = findBeginMs(call, caller);
  const timeoutAtMs = beginMs + (toSignalTimeoutMs(instruction) ?? NEVER);
  if (sentMs > timeoutAtMs + CLOCK_ERROR_MS && evidence.calm.covers({ from: beginMs, to: sentMs }))
    yield fail('sent after its timeout');
  const first = evidence.subjects.find(({ identity }) => identity === subject.identity) ?? subject;
  if (evidence.calm.isLate(sentMs, first.from)) yield fail('sent before a fresh retry');
}

function* checkChildResult(
  { name, taskIds = [], value, error, end, instruction }: ContextCall,
  { subject, evidence }: Caller,
): Generator<Finding> {
  if (error?.code === 'task_deadlock' && isDeadlocked(subject, timeOf(end), evidence)) return;
  const statuses = taskIds.map((taskId) =>
    evidence.subjects.flatMap(({ task, run, to }) =>
      task.id === taskId && to <= timeOf(end) && run.status ? [run.status] : [],
    ),
  );
  if (error?.code === 'task_unknown' && taskIds.some((taskId) => mayLoseJoined(taskId, subject, evidence))) return;
  const values = instruction.op === 'gather' ? (value as unknown[] | undefined) : [value];
  const failedAt = taskIds.indexOf(String(error?.cause));
  const isRight =
    error === undefined
      ? statuses.every((own, i) =>
          own.some(
            ({ outcome, result }) => outcome === 'succeeded' && JSON.stringify(result) === JSON.stringify(values?.[i]),
          ),
        )
      : statuses.every((own) => own.length > 0) &&
        statuses[failedAt]?.some(({ outcome }) => CHILD_ERRORS[outcome] === error.code) &&
        statuses.slice(0, failedAt).every((own) => own.some(({ outcome }) => outcome === 'succeeded'));
  if (!isRight)
    yield [
      'child-result',
      `wait ${name} gave ${JSON.stringify(error ?? value)}, which is not the outcome of ${taskIds}`,
    ];
}

/** A task is kept for its joiners, unless it was already being deleted. An operator may delete it between their runs. */
function mayLoseJoined(taskId: string, joiner: Subject, { submissions, subjects, masters }: Evidence): boolean {
  const joins = submissions.filter(
    (one) => one.how === 'joined' && one.taskId === taskId && one.pass?.taskId === joiner.task.id,
  );
  return subjects.some(({ task, run: { removed, isDeletionRequested }, to }) => {
    if (task.id !== taskId || removed === undefined) return false;
    const isByOperator = isDeletionRequested === true || !masters.has(removed.session);
    const isBetweenRuns = isByOperator && joiner.run.isRetry && removed.atMs <= joiner.from + SLACK_MS;
    return joins.some(({ end }) => isBetweenRuns || (to <= timeOf(end) && removed.atMs <= timeOf(end) + SLACK_MS));
  });
}

function* checkStepPolicies(subject: Subject, { calm }: Evidence): Generator<Finding> {
  const lastByName = new Map<string, Execution>();
  for (const execution of subject.passes.flatMap(({ executions }) => executions)) {
    const { name, step, instruction, start } = execution;
    const last = lastByName.get(name);
    const policy = toPolicy(subject, instruction);
    lastByName.set(name, execution);
    if (step === undefined) continue;
    if (step.attempt > policy.attempts)
      yield ['step-policy', `step ${name} got attempt ${step.attempt} of ${policy.attempts}`];
    if (last?.step === undefined || !calm.covers({ from: last.start.atMs, to: start.atMs })) continue;
    const failedMs = Math.min(timeOf(last.end), timeOf(last.abort));
    if (last.abort === undefined && last.outcome === 'succeeded')
      yield ['step-repeated', `step ${name} succeeded, and ran again without a crash`];
    if (step.attempt !== last.step.attempt + Number(hasFailed(last)))
      yield [
        'step-policy',
        `step ${name} got attempt ${step.attempt} after attempt ${last.step.attempt} ${last.outcome}`,
      ];
    else if (hasFailed(last) && last.abort === undefined && instruction.args.permanent)
      yield ['step-policy', `step ${name} was retried after DoNotRetry`];
    const backoff = hasFailed(last) ? toBackoff(policy, last.step.attempt, last) : { from: 0, to: NEVER };
    const isSamePass = subject.passes.some(
      ({ executions }) => executions.includes(last) && executions.includes(execution),
    );
    const isLate = isSamePass && calm.isLate(findEndMs(last) + backoff.to, start.atMs);
    if (isLate || start.atMs < failedMs + backoff.from - CLOCK_ERROR_MS)
      yield ['step-policy', `step ${name} ran again ${formatMs(start.atMs - failedMs)} after its last attempt`];
  }
}

/** Each signal is consumed once, and the oldest first. */
function* checkSignalOrder(subject: Subject, { signals }: Evidence): Generator<Finding> {
  const writes = subject.journal.filter(({ entry }) => entry.signal !== undefined && entry.signal.name !== ANSWER);
  for (const { entry, commit } of writes.filter(
    ({ commit }) => subject.from <= commit.atMs && commit.atMs <= subject.to,
  )) {
    const payload = entry.signal?.payload;
    if (writes.some((other) => other.entry.name !== entry.name && other.entry.signal?.payload === payload))
      yield ['signal-once', `two waits received the signal ${payload}`];
    const sent = signals.find((signal) => signal.payload === payload);
    const older = signals.find(
      ({ taskId, start, accepted, payload: other }) =>
        taskId === subject.task.id &&
        start.atMs >= subject.from &&
        timeOf(accepted) < timeOf(sent?.start) &&
        !writes.some((write) => write.entry.signal?.payload === other && write.commit.zxid < commit.zxid),
    );
    if (older !== undefined) yield ['signal-order', `wait ${entry.name} received ${payload} ahead of ${older.payload}`];
  }
}
