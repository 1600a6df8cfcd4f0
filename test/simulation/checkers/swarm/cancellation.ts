/* Guarantees 3 and 5: a cancellation, deadline or timeout ends a task in time, and its clean-up completes. */
import { GRACE_MS } from '../../settings.ts';
import type { Pass } from '../../swarm/observations.ts';
import { findHeldUntilMs, listBlockers } from './blockers.ts';
import { findEndMs, findReplayPauseMs, findSettleMs, hasFailed, listWaits } from './due.ts';
import {
  type Evidence,
  type Finding,
  findCancellation,
  findDueTime,
  findForcedMs,
  findLimitMs,
  findPeriod,
  listPassesOfWork,
  listUndos,
  outlastsError,
  type Subject,
} from './subject.ts';
import { CLOCK_ERROR_MS, formatMs, NEVER, overlap, type Period, positionOf, SLACK_MS, timeOf } from './timing.ts';

const HAND_BACK_MS = 1_250;

export function* checkCancellation(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { run, kind, passes } = subject;
  const cancelledMs = findCancellation(subject, evidence).to;
  const forcedMs = findSurelyForcedMs(subject);
  const isCleaningUp = (window: Period) => window.from < forcedMs && hasCleanUp({ subject, window }, evidence);
  const isInGrace = (window: Period) =>
    passes.some(({ executions }) =>
      executions.some(
        (one) => one.abort && overlap({ from: one.abort.atMs, to: findHeldUntilMs(one, subject, evidence) }, window),
      ),
    );
  const awaitsChildToUndo = (window: Period) =>
    window.from < forcedMs &&
    subject.undoFrom <= window.to &&
    evidence.subjects.some(
      (child) => child.job.hasUndo && child.parent?.identity === subject.identity && overlap(child, window),
    );
  const isBetweenCalls = (window: Period) => listGaps(subject, evidence).some((gap) => overlap(gap, window));
  const stuck = evidence.calm.findWindow(
    { from: cancelledMs, to: subject.to },
    SLACK_MS + findReplayPauseMs(subject, evidence),
    (window) => isInGrace(window) || isCleaningUp(window) || awaitsChildToUndo(window) || isBetweenCalls(window),
  );
  if (stuck !== undefined)
    yield [
      'cancel-late',
      `was cancelled at ${formatMs(cancelledMs)}, and had no reason to be unfinished at ${formatMs(stuck.to)}`,
    ];
  const isAtLimit = run.status?.error?.code === 'step_limit';
  if (run.status?.outcome === 'succeeded' && findLimitMs(subject) < NEVER)
    yield ['outcome', 'succeeded beyond a limit'];
  if (isAtLimit && findLimitMs(subject) === NEVER) yield ['outcome', 'failed with step_limit within its limits'];
  if (kind === 'durable' && (run.status?.outcome === 'cancelled' || isAtLimit)) yield* checkCleanUp(subject, evidence);
  const wasSeen = passes.some((pass) =>
    pass.calls.some((call) => call.error?.code === 'aborted' && !outlastsError(call, pass)),
  );
  if (
    kind === 'durable' &&
    wasSeen &&
    !isAtLimit &&
    run.status !== undefined &&
    !['cancelled', 'lost'].includes(run.status.outcome)
  )
    yield ['outcome', `saw its cancellation, and ended as ${run.status.outcome}`];
  yield* checkRefusedSteps(subject, evidence);
  yield* checkLateCancellation(subject, evidence);
  yield* checkStartDeadline(subject, evidence);
  yield* checkTimeouts(subject, evidence);
  if (!evidence.calm.covers(subject)) return;
  yield* checkDeadlineCause(subject, evidence);
  yield* checkAborts(subject, evidence);
}

/** When a forced cancellation of the task, or of a parent that it is attached to, was stored. */
function findSurelyForcedMs({ calls, from, parent, job, part }: Subject): number {
  const inherits =
    (job.isAttached || part !== undefined) &&
    parent?.task.runs.length === 1 &&
    parent.run.status?.cancellation?.force &&
    from < parent.to;
  return Math.min(
    inherits ? findSurelyForcedMs(parent) : NEVER,
    ...calls.map(({ isForced, error, start, end }) => (isForced && !error && start.atMs >= from ? timeOf(end) : NEVER)),
  );
}

/** Code that has received an outcome beside other open calls has the grace period to make its next call. */
function listGaps({ passes }: Subject, { submissions }: Evidence): readonly Period[] {
  return passes.flatMap((pass) => {
    const submits = submissions
      .filter((submission) => submission.pass === pass)
      .map(({ start, end, rejected }) => ({ start, end: end ?? rejected, error: undefined }));
    const calls = [...pass.calls, ...submits];
    return calls.flatMap(({ end, error }) => {
      if (end === undefined || error?.code === 'aborted') return [];
      const others = calls.filter((other) => positionOf(other.end) > end.position);
      const later = others.filter(({ start }) => start.position > end.position);
      const to = Math.min(end.atMs + GRACE_MS, timeOf(pass.end), ...later.map(({ start }) => start.atMs));
      return others.length > later.length && to > end.atMs ? [{ from: end.atMs, to }] : [];
    });
  });
}

/** Whether the clean-up runs or waits during the window, or needs a start that the limits do not allow. */
function hasCleanUp(
  { subject, window }: { readonly subject: Subject; readonly window: Period },
  evidence: Evidence,
): boolean {
  if (subject.kind === 'plain') return false;
  if (isUndoing({ subject, window }, evidence)) return true;
  if (subject.kind === 'fan-out' && subject.children.some((part) => overlap(part, window))) return true;
  const hasBegun =
    subject.kind === 'fan-out' || subject.assignments.length > 0 || subject.run.isRetry || subject.part !== undefined;
  const running = subject.passes.map((pass) => findPeriod(pass, subject)).filter((period) => overlap(period, window));
  // The first part of the window in which no pass runs.
  const waiting = {
    from: Math.max(window.from, ...running.filter(({ from }) => from <= window.from).map(({ to }) => to)),
    to: Math.min(window.to, ...running.map(({ from }) => from).filter((from) => from > window.from)),
  };
  if (hasBegun && waiting.from < waiting.to && !listBlockers(subject, waiting, evidence).next().done) return true;
  if (hasBegun && isQueuedAtWorker({ subject, window }, evidence)) return true;
  const wait = listWaits(subject, evidence).find((one) => overlap(one, window) && one.cause !== 'first');
  return subject.passes.some((pass) => {
    // The calls that the handler has not awaited go on after its end.
    const { from, to } = findPeriod({ start: pass.start, fence: pass.fence }, subject);
    const protectedCalls = pass.calls.filter(({ isCleanUp, instruction }) => isCleanUp || instruction.args.shielded);
    const isLastPass = wait !== undefined && subject.passes.findLast(({ start }) => start.atMs <= wait.from) === pass;
    // Work outside steps that begins after the cancellation is part of the clean-up too.
    const hasOwnWork =
      pass.executions.some(({ step }) => step === undefined) &&
      pass.calls.some(({ error }) => error?.code === 'aborted');
    if (
      isLastPass &&
      wait.cause !== 'suspension' &&
      (protectedCalls.length > 0 || hasOwnWork) &&
      window.from <= wait.due.to
    )
      return true;
    return protectedCalls.some((call) => {
      const untilMs = Math.min(
        timeOf(call.end),
        findSettleMs(call, { subject, evidence, pass }),
        isLastPass ? NEVER : Math.max(from, to),
      );
      return overlap({ from: call.start.atMs, to: untilMs }, window);
    });
  });
}

/** Whether an undo runs during the window, or waits for its next try. */
function isUndoing(
  { subject, window }: { readonly subject: Subject; readonly window: Period },
  evidence: Evidence,
): boolean {
  const waits = listWaits(subject, evidence).filter(({ cause }) => cause === 'undo');
  const isWorking = (pass: Pass) =>
    (pass.isUndoing ? pass.executions : listUndos([pass])).some((one) => {
      const { to } = findPeriod({ start: one.start, fence: pass.fence }, subject);
      return overlap({ from: one.start.atMs, to: hasFailed(one) ? to : findEndMs(one) }, window);
    });
  return (
    [...subject.passes, ...subject.undoPasses].some(isWorking) ||
    waits.some(({ from, due }) => overlap({ from, to: due.to }, window))
  );
}

/** A worker may take a lent slot back just as the primary fills it. The task then waits there until it is handed back. */
function isQueuedAtWorker(
  { subject, window }: { readonly subject: Subject; readonly window: Period },
  { subjects, slots }: Evidence,
): boolean {
  return subject.assignments.some(({ from, to, worker }) => {
    const startsMs = subject.passes.map(({ start }) => start.atMs).filter((atMs) => atMs >= from);
    const queued = { from, to: Math.min(to, from + HAND_BACK_MS, ...startsMs) };
    const isBeside = (other: Subject) =>
      other !== subject && other.assignments.some((one) => one.worker === worker && overlap(one, queued));
    return queued.to - from > SLACK_MS && overlap(queued, window) && subjects.filter(isBeside).length >= slots;
  });
}

/** The handler of a task that has begun runs to its end, or the status names the step that did not complete. */
function* checkCleanUp(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { status } = subject.run;
  const hasBegun = listPassesOfWork(subject, evidence).some(
    ({ start, calls }) =>
      start.atMs < subject.to && calls.some(({ kind, end }) => kind === 'step' && timeOf(end) < subject.to),
  );
  if (!hasBegun || findForcedMs(subject, evidence) < NEVER) return;
  const last = subject.passes.at(-1);
  // An uncaught failure of a step is final. It has dropped the other steps, not the cancellation that came after it.
  if (last?.error?.code === 'step_failed' && timeOf(last.end) < findCancellation(subject, evidence).from) return;
  const failed = last?.calls.filter(({ error, isCleanUp }) => isCleanUp && error?.code === 'step_failed') ?? [];
  if (failed.length > 0 && !last?.calls.some(({ name }) => status?.error?.message.includes(`"${name}"`)))
    yield ['clean-up', `step ${failed[0]?.name} failed, and the error is "${status?.error?.message}"`];
  // A handler that has thrown does not receive the results of the steps that were still running.
  // Only the failure of a clean-up step has to be named. Any other step has completed when it has used up its retries.
  const isRecorded = (name: string, isCleanUp: boolean) => {
    const { state } =
      subject.journal.findLast(({ entry, commit }) => entry.name === name && commit.atMs <= subject.to)?.entry ?? {};
    return state === 'succeeded' || (state === 'failed' && !isCleanUp);
  };
  // No worker can know of a branch that awaits a plain timer when the handler and all its calls have ended.
  const overMs = Math.max(timeOf(last?.end), ...(last?.calls.map(({ end }) => end?.atMs ?? 0) ?? []));
  const known = last?.calls.filter(({ start }) => start.atMs <= overMs);
  // The undo of a failed step runs before the handler sees the failure. If it fails too, the run ends there.
  const stopsAt = ({ name, end }: Pass['calls'][number]) =>
    end === undefined && status?.error?.message.includes(`the undo of step "${name}" did not complete`);
  if (known?.some(stopsAt)) return;
  const open = known?.filter(
    ({ kind, name, end, isCleanUp, instruction }) =>
      kind === 'step' && end === undefined && (isCleanUp || instruction.args.shielded) && !isRecorded(name, isCleanUp),
  );
  if (last !== undefined && timeOf(last.end) <= subject.to && open?.length === 0) return;
  if (open?.some(({ name }) => status?.error?.message.includes(`"${name}"`))) return;
  const message = `${open?.[0] ? `step ${open[0].name}` : 'the clean-up'} did not complete, and the error is "${status?.error?.message}"`;
  yield ['clean-up', message];
}

/** A cancellation is permanent: a later step without protection does not run, and the task's error says so. */
function* checkRefusedSteps(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { passes, run } = subject;
  for (const pass of passes) {
    for (const { name, end } of pass.calls.filter(({ isDoomed }) => isDoomed)) {
      if (pass.executions.some((one) => one.name === name))
        yield ['clean-up', `step ${name} ran after the cancellation`];
      const isLast = pass === passes.at(-1) && end !== undefined && run.status?.outcome === 'cancelled';
      if (
        isLast &&
        findForcedMs(subject, evidence) === NEVER &&
        evidence.calm.covers(subject) &&
        !run.status?.error?.undoFailed
      )
        yield ['clean-up', `step ${name} was refused, and the error is "${run.status?.error?.message}"`];
    }
  }
}

/** A cancellation that has interrupted nothing does not change the outcome. One that has does. */
function* checkLateCancellation(subject: Subject, evidence: Evidence): Generator<Finding> {
  const last = subject.passes.at(-1);
  if (subject.kind !== 'durable' || last?.end === undefined || last.error !== undefined || last.abort !== undefined)
    return;
  const isUntouched = last.calls.every(({ kind, end, error }) =>
    end === undefined ? kind !== 'step' : error?.code !== 'aborted',
  );
  const isOwner = findPeriod(last, subject).to === timeOf(last.end) && evidence.calm.covers(subject);
  const isForced = findForcedMs(subject, evidence) < NEVER;
  const hasFailedStep = last.calls.some(({ isForked, error }) => isForked && error !== undefined);
  if (isUntouched && isOwner && !isForced && !hasFailedStep && subject.run.status?.outcome === 'cancelled')
    yield ['cancelled-late', 'completed all its work, and ended as cancelled'];
}

function* checkStartDeadline(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { args, run, passes, assignments } = subject;
  const isExpired = run.status?.outcome === 'expired';
  if (isExpired && passes.length > 0) yield ['started-and-expired', 'expired although it had started'];
  // The part of a broadcast has a start deadline of five minutes, and ends when its host is gone.
  if (args.startWithinMs === undefined) {
    if (isExpired && !(args.eachHost && !evidence.calm.covers(subject)))
      yield ['deadline-early', 'expired without a start deadline'];
    return;
  }
  const due = findDueTime(subject, evidence);
  const endMs = Math.min(assignments[0]?.from ?? NEVER, subject.to);
  const toleranceMs = evidence.calm.covers(subject) ? CLOCK_ERROR_MS : 10 * CLOCK_ERROR_MS;
  if (isExpired && subject.to < due.from + args.startWithinMs - toleranceMs)
    yield ['deadline-early', `expired ${formatMs(subject.to - due.from)} after it was due`];
  if (evidence.calm.isLate(due.to + args.startWithinMs, Math.min(endMs, findCancellation(subject, evidence).from)))
    yield ['deadline-late', `had neither started nor expired ${formatMs(endMs - due.to)} after it was due`];
}

function* checkTimeouts(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { calm } = evidence;
  const timeoutMs = subject.args.timeoutMs ?? NEVER;
  for (const pass of subject.passes) {
    const { from, to } = findPeriod(pass, subject);
    const heldMs = pass.executions.map((one) => (one.abort ? findHeldUntilMs(one, subject, evidence) : 0));
    if (calm.isLate(Math.max(from + timeoutMs + GRACE_MS, ...heldMs), to))
      yield ['timeout', `fence ${pass.fence} ran for ${formatMs(to - from)}`];
    for (const execution of pass.executions) {
      const { name, start, abort, end, instruction } = execution;
      const dueMs = Math.min(from + timeoutMs, start.atMs + (instruction.args.stepTimeoutMs ?? NEVER));
      if (abort?.isTimeout && abort.atMs < dueMs - CLOCK_ERROR_MS && calm.covers({ from, to: abort.atMs }))
        yield ['timeout', `${name} timed out ${formatMs(dueMs - abort.atMs)} early`];
      if (calm.isLate(dueMs, Math.min(timeOf(abort), timeOf(end), to))) yield ['timeout', `${name} did not time out`];
    }
  }
}

/** The status names the deadline that passed first, and a move or a manual start restarts both. */
function* checkDeadlineCause(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { args, run, to, assignments } = subject;
  const { startWithinMs = NEVER, deadlineMs = NEVER } = args;
  const { outcome, cancellation, error } = run.status ?? {};
  const isOverdue = cancellation?.reason === 'deadline_exceeded';
  const otherMs = findCancellation({ ...subject, args: { ...args, deadlineMs: 0 } }, evidence).from;
  if (outcome === 'cancelled' && error?.code !== 'replaced' && otherMs === NEVER && !isOverdue)
    yield ['deadline-reason', `was cancelled with the reason ${cancellation?.reason}`];
  if (!isOverdue && outcome !== 'expired') return;
  const limitMs = isOverdue ? deadlineMs : startWithinMs;
  if (assignments.length === 0 && limitMs > Math.min(startWithinMs, deadlineMs) + SLACK_MS)
    yield ['deadline-reason', `ended as ${outcome}, although its other deadline passed first`];
  const restartedMs = timeOf(run.specs[1]?.commit);
  if (
    restartedMs + SLACK_MS < findDueTime(subject, evidence).from + limitMs &&
    to < restartedMs + limitMs - CLOCK_ERROR_MS
  )
    yield ['deadline-early', `missed a deadline ${formatMs(to - restartedMs)} after it was restarted`];
}

/** User code is aborted only for a reason, and then gets its grace period. */
function* checkAborts(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { passes, kind, args } = subject;
  const forcedMs = findForcedMs(subject, evidence);
  for (const { executions, calls, start, fence } of passes) {
    const heldMs = findPeriod({ start, fence }, subject).to;
    for (const { name, abort, end, instruction, step } of executions) {
      if (abort === undefined || abort.atMs >= heldMs) continue;
      const call = calls.find((one) => one.name === name);
      const isProtected = call?.isCleanUp || instruction.args.shielded;
      const allowedMs = isProtected ? forcedMs : findCancellation(subject, evidence).from;
      if (!abort.isTimeout && abort.atMs < allowedMs - CLOCK_ERROR_MS)
        yield ['aborted', `the signal of ${name} was aborted without a reason`];
      const graceMs = kind === 'durable' && args.timeoutMs ? GRACE_MS / 2 : GRACE_MS;
      const leftMs = Math.min(heldMs, timeOf(call?.end));
      if ((kind === 'plain' || step) && leftMs < Math.min(timeOf(end), abort.atMs + graceMs) - CLOCK_ERROR_MS)
        yield ['grace', `${name} was abandoned ${formatMs(leftMs - abort.atMs)} after its abort`];
    }
  }
}
