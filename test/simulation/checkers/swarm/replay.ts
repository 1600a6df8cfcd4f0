/* Guarantees 1 and 2: recorded work is not repeated, and a replay sees what the earlier passes saw. */
import { parseChildEntryName } from '@reeve/tasks/journal';
import type { ContextCall, Execution, Pass, SeenError } from '../../swarm/observations.ts';
import {
  type Evidence,
  type Finding,
  findPeriod,
  findRetry,
  listPassesOfWork,
  outlastsError,
  type Subject,
} from './subject.ts';
import { positionOf, timeOf } from './timing.ts';
import { listExecutionsOfWork } from './undos.ts';

const describe = ({ value, error }: ContextCall) => JSON.stringify(error ?? value) ?? 'nothing';

export function* checkReplay(subject: Subject, evidence: Evidence): Generator<Finding> {
  const earlier = evidence.subjects.filter(
    ({ identity, from }) => identity === subject.identity && from < subject.from,
  );
  const done = earlier.find(({ run }) => run.status?.outcome === 'succeeded');
  if (done !== undefined && subject.kind === 'plain' && subject.parent !== undefined && subject.passes.length > 0)
    yield ['child-repeated', `ran again after ${done.task.id} had succeeded`];
  const twin = earlier.find(({ to }) => to > subject.from);
  if (twin !== undefined) yield ['child-repeated', `was submitted while ${twin.task.id} did the same work`];
  if (subject.kind !== 'durable') return;
  yield* checkEffects(subject, [...earlier, subject], evidence);
  const passes = subject.passes.toSorted((a, b) => a.fence - b.fence);
  for (const [i, pass] of passes.entries()) {
    for (const previous of passes.slice(0, i)) yield* comparePasses(subject, [previous, pass]);
    yield* checkSuccessesKept(pass, earlier, listExecutionsOfWork(subject, evidence));
    yield* checkNothingSkipped(pass, subject, evidence);
  }
}

/** A submit that is repeated after a lost reply creates its task again if retention has deleted it, with the same keys. */
function listRepeatedSubmits(subject: Subject, { subjects }: Evidence): readonly Subject[] {
  const toSpec = ({ run }: Subject) => run.specs[0]?.spec;
  const same = subjects.filter(
    (other) => other.task.id === subject.task.id && toSpec(other)?.submittedAt === toSpec(subject)?.submittedAt,
  );
  const findCreation = ({ from }: Subject) =>
    same.findLast((other) => other.from <= from && !other.run.isRetry && toSpec(other)?.restarted === undefined)?.run;
  return same.filter((other) => findCreation(other) !== findCreation(subject));
}

function* checkEffects(subject: Subject, runs: readonly Subject[], evidence: Evidence): Generator<Finding> {
  const executions = listExecutionsOfWork(subject, evidence);
  const isOfWork = (name: string, value: unknown) =>
    executions.some(
      (one) => one.name === name && one.value === value && one.outcome === 'succeeded' && !one.abort?.isTimeout,
    );
  const recorded = runs
    .flatMap(({ journal }) => journal)
    .filter(({ entry }) => entry.state === 'succeeded' && isOfWork(entry.name, entry.value));
  const repeated = listRepeatedSubmits(subject, evidence);
  const known = new Set([...executions, ...repeated.flatMap((other) => listExecutionsOfWork(other, evidence))]);
  const foreign = evidence.passes.flatMap((pass) => pass.executions).filter((one) => !known.has(one));
  for (const { fence, executions: own, calls } of subject.passes) {
    for (const execution of own.filter(({ step, undoes }) => step !== undefined && undoes === undefined)) {
      const { name, step, start } = execution;
      const before = executions.slice(0, executions.indexOf(execution));
      const undoAt = before.findLastIndex(({ undoes }) => undoes?.step === name);
      const current = before.slice(undoAt + 1).filter((one) => one.name === name);
      // An attempt with an older fence is fenced out, and cannot know of the result.
      const isKnown = ({ entry, commit }: (typeof recorded)[number]) =>
        current.some(({ value }) => value === entry.value) &&
        (commit.zxid < fence || own.some(({ value }) => value === entry.value)) &&
        commit.position < start.position;
      if (recorded.some(isKnown)) yield ['step-repeated', `step ${name} ran again after its result was recorded`];
      const hasKey = (one: Execution) => one.step?.idempotencyKey === step?.idempotencyKey;
      if (!current.every(hasKey) || executions.some((one) => one.name !== name && hasKey(one)) || foreign.some(hasKey))
        yield ['idempotency-key', `the key of step ${name} changed, or is that of another step`];
      if (before.slice(0, undoAt + 1).some(hasKey))
        yield ['undone-key', `step ${name} was undone, and ran again with the same key`];
    }
    for (const { kind, name, value, end, error } of calls) {
      if (kind !== 'step' || end === undefined || error !== undefined) continue;
      if (
        !recorded.some(
          ({ entry, commit }) => entry.name === name && entry.value === value && commit.position < end.position,
        )
      )
        yield ['step-result', `step ${name} returned ${value}, which is not its recorded result`];
    }
  }
}

function listSettled(pass: Pass, untilMs: number): ContextCall[] {
  return pass.calls
    .filter((call) => call.end !== undefined && timeOf(call.end) <= untilMs && !outlastsError(call, pass))
    .sort((a, b) => positionOf(a.end) - positionOf(b.end));
}

/** What the later pass sees begins with what the earlier pass saw, unless it ends sooner. */
function* comparePasses(subject: Subject, [earlier, later]: readonly [Pass, Pass]): Generator<Finding> {
  const [before, after] = [earlier, later].map((pass) => listSettled(pass, findPeriod(pass, subject).to)) as [
    ContextCall[],
    ContextCall[],
  ];
  // The retry of a handler that has thrown at once waits for its child again.
  const final = before.at(-1);
  if (final?.kind === 'result' && final.error?.code === 'task_deadlock' && earlier.error?.code === 'task_deadlock')
    before.pop();
  // An error outside steps is not recorded. A pass that gets past it may be cancelled at a call that the earlier one never made.
  const reaction = before.findIndex(({ handles }) => handles?.code === 'own');
  const isNewAbort = ({ name, error }: ContextCall) =>
    error?.code === 'aborted' && !earlier.calls.some((call) => call.name === name);
  const reactsAgain = later.calls.some(
    ({ name, handles }) => name === before[reaction]?.name && handles?.code === 'own',
  );
  const hasNewAbort = after.some(isNewAbort) || later.error?.code === 'aborted';
  if (reaction !== -1 && !reactsAgain && hasNewAbort) before.length = reaction;
  for (const kind of ['decision', 'call']) {
    const select = (calls: ContextCall[]) =>
      calls.filter((call) => (call.kind === 'decision') === (kind === 'decision'));
    const replayed = select(after);
    for (const [i, first] of select(before).entries()) {
      const second = kind === 'call' ? replayed[i] : replayed.find(({ name }) => name === first.name);
      // Code outside steps throws a new error in each pass.
      if (first.kind === 'decision' && (first.value as SeenError | undefined)?.code === 'own') continue;
      if (second === undefined || (second.name === first.name && describe(second) === describe(first))) continue;
      const seen = (call: ContextCall, { fence }: Pass) =>
        `fence ${fence} saw ${describe(call)} from ${call.kind} ${call.name}`;
      return yield [
        second.name === first.name ? 'replay-changed' : 'replay-order',
        `${seen(first, earlier)}, but ${seen(second, later)}`,
      ];
    }
  }
}

/** Whether an undo of the step, or of a child that the call waits for, has begun between two positions. */
function isUndone(
  { name }: ContextCall,
  executions: readonly Execution[],
  [from, to]: readonly [number, number],
): boolean {
  return executions.some(({ undoes, start }) => {
    const isMeant = undoes?.step === name || `${parseChildEntryName(undoes?.step ?? '')}.`.startsWith(`${name}.`);
    return isMeant && from < start.position && start.position < to;
  });
}

/** A retry keeps the results of steps and children and the signals without `wait`, except what was undone. */
function* checkSuccessesKept(
  { calls }: Pass,
  earlier: readonly Subject[],
  executions: readonly Execution[],
): Generator<Finding> {
  const successes = earlier
    .flatMap(({ passes }) => passes.flatMap((pass) => pass.calls))
    .filter(({ kind, value, instruction }) => kind !== 'decision' && value !== undefined && !instruction.args.answers);
  for (const call of calls.filter(({ end, error }) => end !== undefined && error?.code !== 'aborted')) {
    const { kind, name } = call;
    const first = successes.findLast((one) => one.name === name && one.kind === kind);
    if (first === undefined) continue;
    const isVoid = isUndone(call, executions, [positionOf(first.end), positionOf(call.end)]);
    if (isVoid && describe(first) === describe(call))
      yield ['undone-result', `${kind} ${name} gave ${describe(call)}, which was undone`];
    if (!isVoid && describe(first) !== describe(call))
      yield ['replay-changed', `${kind} ${name} gave ${describe(first)}, and after a retry ${describe(call)}`];
  }
}

/** Rule 9: a pass starts no step, and does not succeed, before it has reached the steps whose results are in place. */
function* checkNothingSkipped(pass: Pass, subject: Subject, evidence: Evidence): Generator<Finding> {
  const isKept = (run: Subject | undefined): boolean =>
    run !== undefined &&
    (evidence.subjects.some((other) => other.identity === run.identity && findRetry(other)?.keeps) ||
      isKept(run.parent));
  const executions = listExecutionsOfWork(subject, evidence);
  const isLast = pass === subject.passes.at(-1) && subject.run.status?.outcome === 'succeeded';
  const goesOn =
    pass.executions.find(({ step, undoes }) => step && !undoes)?.start ?? (isLast ? subject.run.end : undefined);
  if (goesOn === undefined) return;
  const skipped = (isKept(subject) ? subject.passes : listPassesOfWork(subject, evidence))
    .flatMap(({ fence, calls }) => (fence < pass.fence ? calls : []))
    .filter((call) => call.kind === 'step' && call.value !== undefined && positionOf(call.end) < pass.start.position)
    .filter((call) => !isUndone(call, executions, [positionOf(call.end), goesOn.position]))
    .find(({ name }) => !pass.calls.some((call) => call.name === name && call.start.position < goesOn.position));
  if (skipped !== undefined) yield ['work-skipped', `fence ${pass.fence} continued without step ${skipped.name}`];
}
