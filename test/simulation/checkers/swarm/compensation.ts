/* Declared undos, hand-written clean-ups, and what a retry makes of both. */
import { isDeepStrictEqual } from 'node:util';
import { parseChildEntryName, toChildEntryName, toUndoName } from '@reeve/tasks/journal';
import type { ContextCall, Execution, Pass } from '../../swarm/observations.ts';
import { isAuthorOf } from '../task.ts';
import {
  type Evidence,
  type Finding,
  findForcedMs,
  findPeriod,
  listPassesOfWork,
  listUndos,
  type Subject,
} from './subject.ts';
import { NEVER, positionOf, timeOf } from './timing.ts';

const listExecutions = (passes: readonly Pass[]) => passes.flatMap(({ executions }) => executions);
const listCalls = (passes: readonly Pass[]) => passes.flatMap(({ calls }) => calls);
const isWork = ({ kind }: ContextCall) => kind === 'step' || kind === 'result';
const hasSucceeded = ({ kind, end, error }: ContextCall) => kind === 'step' && end !== undefined && !error;
export const isTimeout = ({ kind, end, error, value }: ContextCall): boolean =>
  kind === 'signal' && end !== undefined && !error && value === undefined;
export const hasBegunUndo = ({ undoFrom }: Subject): boolean => undoFrom < NEVER;

export function* checkCompensation(subject: Subject, evidence: Evidence): Generator<Finding> {
  if (subject.kind !== 'durable') return;
  yield* checkUndos(subject, evidence);
  yield* checkUndoOrder(subject, evidence);
  yield* checkRetriedSteps(subject, evidence);
  yield* checkRetriedWaits(subject, evidence);
  yield* checkRetryAnswers(subject, evidence);
  yield* checkCleanUpKeys(subject, evidence);
  yield* checkAutomaticRetries(subject, evidence);
  yield* checkCutOffCleanUps(subject);
  yield* checkLateCancellation(subject, evidence);
}

function listEarlierRuns({ identity, from }: Subject, { subjects }: Evidence): Subject[] {
  return subjects.filter((other) => other.identity === identity && other.from < from);
}

/** The write of the step's entry that was the latest when the run ended. */
function findLastWrite({ journal, to }: Subject, name: string): Subject['journal'][number] | undefined {
  return journal.findLast(({ entry, commit }) => entry.name === name && commit.atMs <= to);
}

function isUndoneIn(run: Subject, name: string): boolean {
  const write = findLastWrite(run, toUndoName(name));
  return write?.entry.state === 'succeeded' && write.entry.undoes !== undefined && write.commit.atMs >= run.from;
}

/** Whether the run has undone a child that the call with this name waits for. */
function hasUndoneChild(run: Subject, name: string): boolean {
  return run.journal.some(({ entry }) => {
    const key = parseChildEntryName(entry.name);
    return key !== undefined && `${key}.`.startsWith(`${name}.`) && isUndoneIn(run, entry.name);
  });
}

/** The handler called the step because of an error, in a run that did not succeed. A fallback is no clean-up. */
function isCleanUpIn(run: Subject, name: string): boolean {
  const cleansUp = ({ calls, error }: Pass) =>
    calls
      .filter((call) => call.name === name && isWork(call))
      .some(
        ({ isCleanUp, handles, isFallback }) =>
          isCleanUp || (handles && (!isFallback || isDeepStrictEqual(handles, error))),
      );
  return run.run.status?.outcome !== 'succeeded' && run.passes.some(cleansUp);
}

/** Whether the handler has caught the failure of the call, and continued with a step or a child. */
function hasContinued(pass: Pass, failed: ContextCall, evidence: Evidence): boolean {
  const fatal = pass.calls.findLast(({ error }) => error !== undefined && isDeepStrictEqual(error, pass.error));
  return failed !== fatal && listWork(pass, evidence).some(({ start }) => start.position > failed.start.position);
}

function listWork(pass: Pass, { submissions }: Evidence): readonly Pick<ContextCall, 'start'>[] {
  return [...pass.calls.filter(({ kind }) => kind === 'step'), ...submissions.filter((one) => one.pass === pass)];
}

/** Whether the call has lost a race to a sleep, after which the handler has begun one of `work`. */
function isReplacedLoser(loser: ContextCall, { calls }: Pass, work: readonly Pick<ContextCall, 'start'>[]): boolean {
  return calls.some(
    ({ kind, end, error, races = [] }) =>
      kind === 'sleep' &&
      error === undefined &&
      positionOf(end) < positionOf(loser.end) &&
      races.some((race) => loser.races?.includes(race) && timeOf(race.end) === timeOf(end)) &&
      work.some(({ start }) => start.position > positionOf(end)),
  );
}

/** Whether the run has to repeat all failures of the last one. */
export function repeatsCaught({ calls, run }: Subject): boolean {
  return calls.some((call) => call.repeatsCaught && call.start.position < run.start.position && isAuthorOf(call, run));
}

/** Whether a manual retry may keep the failure of a step from an earlier run. */
export function mayKeepStepFailure(name: string, subject: Subject, evidence: Evidence): boolean {
  if (repeatsCaught(subject)) return false;
  const { passes = [] } = listEarlierRuns(subject, evidence).findLast((run) => run.passes.length > 0) ?? {};
  return passes.some((pass) =>
    pass.calls.some((call) => call.name === name && call.error && hasContinued(pass, call, evidence)),
  );
}

/** Whether the handler has continued after the child's failure, which either cannot have ended the run or has a fallback. */
export function mayKeepChildFailure(child: Subject, { passes, run }: Subject, evidence: Evidence): boolean {
  const pass = passes.at(-1);
  const open = pass?.calls.find(({ end, taskIds }) => end === undefined && taskIds?.includes(child.task.id));
  if (pass?.error && open && isReplacedLoser(open, pass, listWork(pass, evidence))) return true;
  const wait = pass?.calls.find((call) => call.error !== undefined && call.taskIds?.includes(child.task.id));
  if (pass === undefined || wait === undefined || wait.error?.code === 'aborted') return false;
  const hasFallback = pass.calls.some(
    ({ instruction: { op, args }, start }) => op === 'try' && !args.rethrows && start.position > positionOf(wait.end),
  );
  const isInDoubt = run.status?.outcome === 'failed' && pass.error?.code === 'own' && !hasFallback;
  return !isInDoubt && hasContinued(pass, wait, evidence);
}

export function hasUndoneStep(run: Subject): boolean {
  return run.journal.some(({ entry }) => entry.undoes !== undefined && isUndoneIn(run, entry.undoes));
}

/** When the last run ended after which the step may run again with a new idempotency key. */
export function findRenewedMs(name: string, subject: Subject, evidence: Evidence): number {
  const renewing = listEarlierRuns(subject, evidence).filter(
    (run) => isUndoneIn(run, name) || hasUndoneChild(run, name) || isCleanUpIn(run, name),
  );
  return Math.max(Number.NEGATIVE_INFINITY, ...renewing.map(({ to }) => to));
}

/** A task that ends without success undoes each step that has had, or may have had, its effect. No other task undoes any. */
function* checkUndos(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { status } = subject.run;
  const undos = listUndos(subject.undoPasses);
  const [first] = undos;
  if (first !== undefined && status?.outcome === 'succeeded') yield ['undo-early', `succeeded after ${first.name}`];
  const later = listExecutions(subject.passes).find(({ start }) => start.position > positionOf(first?.start));
  if (later !== undefined && evidence.calm.covers(subject))
    yield ['undo-early', `${later.name} ran after ${first?.name}`];
  const stray = undos.find(({ undoes }) => undoes === undefined);
  if (stray !== undefined) yield ['undo-early', `${stray.name} ran although the task was undoing its steps`];
  const listTries = (name: string) => {
    const undone = listEarlierRuns(subject, evidence).findLast((run) => isUndoneIn(run, name));
    return listExecutions(listPassesOfWork(subject, evidence)).filter(
      (one) => one.name === name && one.start.atMs <= subject.to && one.start.atMs > (undone?.to ?? -1),
    );
  };
  for (const { undoes } of undos) {
    if (undoes === undefined || parseChildEntryName(undoes.step) !== undefined) continue;
    const { state, value } = findLastWrite(subject, undoes.step)?.entry ?? {};
    if (undoes.value !== (state === 'succeeded' ? value : undefined))
      yield ['undo-value', `the undo of ${undoes.step} got ${undoes.value}, and the step is ${state} with ${value}`];
    const tries = listTries(undoes.step);
    const hasOnlyFailed = state === 'failed' && tries.every(({ outcome, abort }) => outcome === 'failed' && !abort);
    const isFinal = findLastWrite(subject, undoes.step)?.entry.error?.code === 'step_failed';
    if (hasOnlyFailed && isFinal && evidence.calm.covers(subject))
      yield ['undo-needless', `step ${undoes.step} was undone, although it had only failed`];
  }
  if (status?.outcome !== 'failed' && status?.outcome !== 'cancelled') return;
  if (findForcedMs(subject, evidence) < NEVER || subject.assignments.length === 0) return;
  const declared = listCalls(listPassesOfWork(subject, evidence)).filter(({ instruction }) => instruction.args.undo);
  for (const name of new Set(declared.map((call) => call.name))) {
    const last = listTries(name).at(-1);
    const mayHaveEffect = last !== undefined && (last.abort !== undefined || last.outcome === 'succeeded');
    if (!mayHaveEffect || undos.some(({ undoes, outcome }) => undoes?.step === name && outcome === 'succeeded'))
      continue;
    const hasFailed = findLastWrite(subject, toUndoName(name))?.entry.state === 'failed';
    // The message names the first undo that has failed, and counts the others.
    const isReported = status.error?.undoFailed && /the undo of (step|child) /.test(status.error.message);
    if (!(hasFailed && isReported))
      yield ['undo-missed', `ended as ${status.outcome} without undoing step ${name}: ${status.error?.message}`];
  }
}

/** The write that has recorded the success of a step, or the submit of a child. */
function findSuccess(subject: Subject, step: string): Subject['journal'][number]['commit'] | undefined {
  const write = findLastWrite(subject, step);
  if (write?.entry.state !== 'succeeded') return undefined;
  // The entry of a child is written again when its undo begins.
  const { name, finishedAt } = write.entry;
  return subject.journal.find(({ entry }) => entry.name === name && entry.finishedAt === finishedAt)?.commit;
}

/** Work that a retry has kept follows the work that this run has done before it came to that call. */
function findUndoPlace(subject: Subject, step: string, { submissions }: Evidence): number | undefined {
  const success = findSuccess(subject, step);
  if (success === undefined || success.atMs >= subject.from) return success?.position;
  const call =
    listCalls(subject.passes).find(({ kind, name }) => kind === 'step' && name === step) ??
    submissions.find(
      ({ job, pass }) => toChildEntryName(job.name) === step && subject.passes.some((own) => own === pass),
    );
  const before = subject.journal
    .flatMap(({ entry }) => (entry.undoable === true ? (findSuccess(subject, entry.name) ?? []) : []))
    .filter(({ atMs, position }) => atMs >= subject.from && position < (call?.start.position ?? 0));
  if (before.length === 0) return success.position;
  const last = Math.max(...before.map(({ position }) => position));
  // The fraction preserves the order of the kept work.
  return last + success.position / last;
}

/** Undos run one at a time, the latest step first, and a recorded one is not repeated. */
function* checkUndoOrder(subject: Subject, evidence: Evidence): Generator<Finding> {
  const toPlace = ({ undoes }: Execution) => findUndoPlace(subject, undoes?.step ?? '', evidence);
  for (const pass of subject.undoPasses) {
    const recorded = subject.journal.filter(
      ({ entry, commit }) => entry.state === 'succeeded' && commit.atMs >= subject.from && commit.zxid < pass.fence,
    );
    const undos = listUndos([pass]);
    for (const [at, undo] of undos.entries()) {
      if (recorded.some(({ entry }) => entry.name === undo.name)) yield ['undo-repeated', `${undo.name} ran again`];
      const previous = undos[at - 1];
      if (previous !== undefined && previous.abort === undefined && positionOf(previous.end) > undo.start.position)
        yield ['undo-order', `${undo.name} began during ${previous.name}`];
      const skipped = listExecutions(subject.undoPasses).find(
        (other) => other.start.position > undo.start.position && (toPlace(other) ?? 0) > (toPlace(undo) ?? NEVER),
      );
      if (skipped !== undefined) yield ['undo-order', `${undo.name} ran before ${skipped.name}`];
    }
  }
}

/** A manual retry builds on no undone step, repeats a clean-up that it needs, and keeps the branch of a caught failure. */
function* checkRetriedSteps(subject: Subject, evidence: Evidence): Generator<Finding> {
  const earlier = listEarlierRuns(subject, evidence);
  const before = listExecutions(earlier.flatMap(({ passes }) => passes));
  const own = listExecutions(subject.passes);
  for (const run of earlier) {
    for (const { name, step } of own.filter((one) => isUndoneIn(run, one.name))) {
      const isUsed = (one: Execution) => one.start.atMs <= run.to && one.step?.idempotencyKey === step?.idempotencyKey;
      if (before.some(isUsed)) yield ['undone-key', `step ${name} was undone, and ran again with the same key`];
    }
    for (const { name, value } of listCalls(subject.passes).filter(hasSucceeded)) {
      if (isUndoneIn(run, name) && before.some((one) => one.value === value && one.start.atMs <= run.to))
        yield ['undone-result', `step ${name} returned ${value}, which was undone`];
    }
  }
  const last = earlier.at(-1);
  const final = last?.passes.at(-1);
  if (last === undefined || final?.error === undefined || !evidence.calm.covers(last)) return;
  if (findForcedMs(last, evidence) < NEVER) return;
  const isReaction = ({ handles }: ContextCall) => handles !== undefined && isDeepStrictEqual(handles, final.error);
  // A child with a deduplication key may join the earlier one.
  const isDone = ({ kind, end, error, instruction: { args } }: ContextCall) =>
    end !== undefined && !error && (kind === 'step' || (kind === 'result' && !args.unique && !args.debounceMs));
  const spent = final.calls.filter((call) => isDone(call) && isReaction(call) && call.handles?.code !== 'own');
  for (const pass of subject.passes) {
    for (const call of pass.calls.filter((one) => isDone(one) && one.handles !== undefined)) {
      const isNewError = call.handles?.code === 'aborted' || own.some(({ value }) => value === call.handles?.cause);
      // A child that has cleaned up is kept, unless there is new work to reverse.
      const isNeeded =
        call.kind === 'step' ||
        pass.calls.some(
          (one) =>
            hasSucceeded(one) &&
            one.handles === undefined &&
            positionOf(one.end) < call.start.position &&
            !one.isCleanUp &&
            own.some(({ value }) => value === one.value),
        );
      if (isNewError && isNeeded && spent.some(({ name, value }) => name === call.name && value === call.value))
        yield ['clean-up-skipped', `the clean-up step ${call.name} did not run again`];
    }
  }
  const isOwn = final.error.code === 'own';
  if ((final.error.code !== 'step_failed' && !isOwn) || repeatsCaught(subject)) return;
  const fatalAt = Math.min(
    ...final.calls.map(({ error, end }) => (isDeepStrictEqual(error, final.error) ? positionOf(end) : NEVER)),
  );
  const isBuiltOn = ({ kind, end, instruction }: ContextCall) =>
    (kind === 'step' || !instruction.args.undo) &&
    final.calls.some(
      (call) =>
        hasSucceeded(call) &&
        !call.isCleanUp &&
        !call.instruction.args.undo &&
        positionOf(end) < call.start.position &&
        call.start.position < fatalAt,
    );
  const children = isOwn ? [] : final.calls.filter((call) => call.error?.code === 'task_failed' && isBuiltOn(call));
  const lasting = final.calls.filter(
    (call) => hasSucceeded(call) && !call.isCleanUp && !call.handles && !call.instruction.args.undo,
  );
  const losers = final.calls.filter(
    (call) => !isOwn && call.kind === 'result' && call.end === undefined && isReplacedLoser(call, final, lasting),
  );
  // The primary retries the children before it assigns their parent.
  const assignedMs = subject.assignments[0]?.from ?? subject.from;
  for (const { taskIds = [] } of [...children, ...losers]) {
    const rerun = evidence.subjects.find(
      ({ task, parent, from }) =>
        taskIds.includes(task.id) && parent?.task === last.task && last.to < from && from <= assignedMs,
    );
    if (rerun !== undefined)
      yield ['both-branches', `child ${rerun.task.id} ran again, although the handler had gone on from its failure`];
  }
  // An error of the handler's own may stem from a caught failure, but only another such error shows that.
  const doubtedAt = positionOf(subject.passes.find(({ error }) => isOwn && error?.code === 'own')?.end);
  const findCause = ({ start }: ContextCall) =>
    final.calls
      .filter(({ error, end }) => error !== undefined && positionOf(end) < start.position)
      .sort((a, b) => positionOf(a.end) - positionOf(b.end))
      .at(-1);
  const replaced = final.calls
    .filter(
      (call) =>
        call.isFallback && hasSucceeded(call) && !call.isCleanUp && !call.isForked && !call.instruction.args.undo,
    )
    .map(findCause);
  for (const call of final.calls.filter((one) => one.error?.code === 'step_failed' && isBuiltOn(one))) {
    const { name } = call;
    const until = replaced.includes(call) ? NEVER : doubtedAt;
    if (own.some((one) => one.name === name && one.start.position < until) && !isCleanUpIn(last, name))
      yield ['both-branches', `step ${name} ran again, although the handler had gone on from its failure`];
  }
}

/** After an undo, a wait that has timed out begins again, unless the handler has built on that timeout. */
function* checkRetriedWaits(subject: Subject, evidence: Evidence): Generator<Finding> {
  const last = listEarlierRuns(subject, evidence).at(-1);
  const final = last?.passes.at(-1);
  if (last === undefined || final?.error === undefined || !hasBegunUndo(last)) return;
  if (!evidence.calm.covers({ from: last.from, to: subject.to }) || findForcedMs(last, evidence) < NEVER) return;
  const mayStand = ({ kind, error, value, instruction }: ContextCall) =>
    !error && (kind === 'step' ? !instruction.args.undo : kind === 'signal' && value !== undefined);
  const fatal = final.calls.find(({ error }) => isDeepStrictEqual(error, final.error));
  for (const { name, end } of final.calls.filter(isTimeout)) {
    const hasContinuedIn = (pass: Pass) => {
      const since = positionOf(pass.calls.find((call) => call.name === name)?.end);
      const later = [...pass.calls.filter(mayStand), ...evidence.submissions.filter((one) => one.pass === pass)];
      return later.some(({ start }) => start.position > since);
    };
    const isRepeated = (findLastWrite(subject, name)?.commit.atMs ?? 0) >= subject.from;
    const isReplayed = !isRepeated && listCalls(subject.passes).some((call) => call.name === name && isTimeout(call));
    if (isReplayed && !last.passes.some(hasContinuedIn))
      yield ['timeout-kept', `wait ${name} got the timeout of the run that was undone`];
    const isBuiltOn = final.calls.some(
      (call) =>
        hasSucceeded(call) &&
        mayStand(call) &&
        positionOf(end) < call.start.position &&
        call.start.position < positionOf(fatal?.start),
    );
    if (isRepeated && isBuiltOn && final.error.code === 'step_failed' && last.run.status?.outcome === 'failed')
      yield ['both-branches', `wait ${name} began again, although the handler had gone on from its timeout`];
  }
}

/** The waits that the handler began after a step which the run has undone, and whose signal may have approved that step. */
function listSignalsAfterUndone(run: Subject, { calls }: Pass): readonly string[] {
  const findResult = (name: string) =>
    positionOf(run.journal.find(({ entry }) => entry.name === name && entry.state === 'succeeded')?.commit);
  const undone = calls.filter((call) => hasSucceeded(call) && isUndoneIn(run, call.name));
  const follows = ({ name, start }: ContextCall) =>
    undone.some((step) => positionOf(step.end) < start.position && findResult(step.name) < findResult(name));
  return calls
    .filter((call) => call.kind === 'signal' && call.value !== undefined && follows(call))
    .map(({ name }) => name);
}

/** A retry by id names the clean-up with which the run has ended and the signals after an undone step. A bulk retry leaves such a task out. */
function* checkRetryAnswers(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { task, run, passes } = subject;
  const final = passes.at(-1);
  if (final?.error === undefined || !evidence.calm.covers(subject) || findForcedMs(subject, evidence) < NEVER) return;
  const next = task.runs[task.runs.indexOf(run) + 1];
  const retries = evidence.calls.filter(
    ({ method, taskId, error, start, end }) =>
      method === 'retry' &&
      taskId === task.id &&
      !error &&
      start.position < positionOf(next?.start) &&
      positionOf(next?.start) < positionOf(end),
  );
  const [retry] = retries;
  if (retries.length !== 1 || retry?.cleanUps === undefined || retry.isFresh) return;
  const cleanUp = final.calls.findLast(
    (call) =>
      hasSucceeded(call) &&
      !call.isForked &&
      !call.instruction.args.undo &&
      (call.isCleanUp || isDeepStrictEqual(call.handles, final.error)),
  );
  if (cleanUp !== undefined && !retry.cleanUps.includes(cleanUp.name))
    yield ['clean-up-unnamed', `a retry passed the clean-up step ${cleanUp.name} silently`];
  for (const name of listSignalsAfterUndone(subject, final)) {
    if (!retry.keptSignals?.includes(name))
      yield ['signal-unnamed', `a retry kept the signal of wait ${name} silently`];
  }
}

/** A repeated clean-up has a new idempotency key if work without an `undo` has succeeded since it last ran, and the old one if none has run. */
function* checkCleanUpKeys(subject: Subject, evidence: Evidence): Generator<Finding> {
  const last = listEarlierRuns(subject, evidence).at(-1);
  if (last === undefined || !evidence.calm.covers({ from: last.from, to: subject.to })) return;
  for (const { executions, calls } of subject.passes) {
    for (const { name, step, start, instruction } of executions) {
      const previous = listExecutions(last.passes).findLast((one) => one.name === name);
      const call = calls.find((one) => one.name === name && one.kind === 'step');
      if (call?.handles === undefined || instruction.args.undo || step?.attempt !== 1) continue;
      if (previous?.outcome !== 'succeeded' || previous.abort !== undefined || !isCleanUpIn(last, name)) continue;
      const isNew = ({ value }: ContextCall) =>
        listExecutions(subject.passes).some((one) => one.value === value && !one.instruction.args.undo);
      const before = calls.filter((one) => one.start.position < call.start.position && one.kind !== 'decision');
      const work = before.filter((one) => positionOf(one.end) < call.start.position && !isCleanUpIn(last, one.name));
      const keepsKey = previous.step?.idempotencyKey === step.idempotencyKey;
      if (keepsKey && work.some((one) => hasSucceeded(one) && one.handles === undefined && isNew(one)))
        yield ['clean-up-skipped', `the clean-up step ${name} kept its key, although there was new work to reverse`];
      const hasOnlyFailed =
        before.every((one) => one.kind === 'step' && positionOf(one.end) < call.start.position && !one.isCleanUp) &&
        listExecutions([...last.passes, ...subject.passes])
          .filter((one) => positionOf(one.end) > positionOf(previous.end) && one.start.position < start.position)
          .every(({ outcome, abort }) => outcome === 'failed' && abort === undefined);
      const hasChildren = evidence.submissions.some(({ pass }) => pass?.taskId === subject.task.id);
      if (!keepsKey && hasOnlyFailed && !hasChildren && !call.isCleanUp)
        yield ['idempotency-key', `the clean-up step ${name} got a new key, although there was nothing new to reverse`];
    }
  }
}

/** An automatic retry either reaches the steps of a `catch` or `finally` block again, or does nothing and fails. */
function* checkAutomaticRetries(subject: Subject, { calm }: Evidence): Generator<Finding> {
  const { passes, run } = subject;
  const thrown = passes.filter((pass) => pass.error !== undefined && pass !== passes.at(-1));
  const cleanUp = listCalls(thrown).filter((call) => hasSucceeded(call) && call.handles !== undefined);
  const isLeftBehind = (call: ContextCall, pass: Pass) =>
    pass.start.position > positionOf(call.end) && !pass.calls.some(({ name }) => name === call.name);
  const isRefused = run.status?.error?.code === 'clean_up_skipped';
  const begun = listCalls(passes.slice(0, -1)).filter(
    ({ kind, handles }) => kind === 'step' && handles?.code === 'own',
  );
  const isCutOff = begun.some(({ name }) => !passes.at(-1)?.calls.some((call) => call.name === name));
  if (isRefused && !isCutOff && !cleanUp.some((call) => passes.some((pass) => isLeftBehind(call, pass))))
    yield ['outcome', `failed with clean_up_skipped, although it had left no clean-up behind`];
  if (!calm.covers(subject)) return;
  for (const pass of passes) {
    const hasGoneOn =
      pass.executions.some(({ step }) => step !== undefined) ||
      (pass === passes.at(-1) && run.status?.outcome === 'succeeded');
    const passed = cleanUp.find((call) => isLeftBehind(call, pass));
    if (hasGoneOn && passed !== undefined && !pass.calls.some(({ isCleanUp }) => isCleanUp))
      yield ['clean-up-passed', `fence ${pass.fence} continued without the clean-up step ${passed.name}`];
  }
}

/** The same holds, whatever the faults, if a pass has ended during a step that reacted to an error outside steps. */
function* checkCutOffCleanUps({ passes, run }: Subject): Generator<Finding> {
  for (const { calls, executions, fence } of passes) {
    const open = calls.find(
      ({ kind, handles, end }) => kind === 'step' && handles?.code === 'own' && end === undefined,
    );
    if (open === undefined || calls.some(({ error }) => error)) continue;
    if (!executions.some(({ name }) => name === open.name)) continue;
    const later = passes.filter((pass) => pass.fence > fence);
    if (later.some((pass) => pass.calls.some(({ name, isCleanUp }) => name === open.name || isCleanUp))) continue;
    const hasGoneOn =
      listExecutions(later).some(({ step }) => step !== undefined) || run.status?.outcome === 'succeeded';
    if (later.length > 0 && hasGoneOn)
      yield ['clean-up-passed', `continued without the clean-up step ${open.name}, which fence ${fence} had begun`];
  }
}

/** A cancellation that has interrupted nothing does not change the outcome. One that has does. */
function* checkLateCancellation(subject: Subject, evidence: Evidence): Generator<Finding> {
  const last = subject.passes.at(-1);
  if (last?.end === undefined || last.error !== undefined || last.abort !== undefined) return;
  const isUntouched = last.calls.every(({ kind, end, error }) =>
    end === undefined ? kind !== 'step' : error?.code !== 'aborted',
  );
  const isOwner = findPeriod(last, subject).to === timeOf(last.end) && evidence.calm.covers(subject);
  const isForced = findForcedMs(subject, evidence) < NEVER;
  const hasFailedStep = last.calls.some(({ isForked, error }) => isForked && error !== undefined);
  if (isUntouched && isOwner && !isForced && !hasFailedStep && subject.run.status?.outcome === 'cancelled')
    yield ['cancelled-late', 'completed all its work, and ended as cancelled'];
}
