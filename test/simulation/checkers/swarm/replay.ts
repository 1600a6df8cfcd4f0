/* Guarantees 1 and 2: recorded work is not repeated, and a replay sees what the earlier passes saw. */
import type { ContextCall, Pass, SeenError } from '../../swarm/observations.ts';
import { findRenewedMs, hasBegunUndo, isTimeout } from './compensation.ts';
import { type Evidence, type Finding, findPeriod, listPassesOfWork, type Subject } from './subject.ts';
import { positionOf, timeOf } from './timing.ts';

const describe = ({ value, error }: ContextCall) => JSON.stringify(error ?? value) ?? 'nothing';

const hasLostRace = ({ races = [], end }: ContextCall) => races.some((race) => positionOf(race.end) < positionOf(end));

export function* checkReplay(subject: Subject, evidence: Evidence): Generator<Finding> {
  const earlier = evidence.subjects.filter(
    ({ identity, from }) => identity === subject.identity && from < subject.from,
  );
  const done = earlier.find(({ run }) => run.status?.outcome === 'succeeded');
  if (done !== undefined && subject.kind === 'plain' && subject.passes.length > 0)
    yield ['child-repeated', `ran again after ${done.task.id} had succeeded`];
  const twin = earlier.find(({ to }) => to > subject.from);
  if (twin !== undefined) yield ['child-repeated', `was submitted while ${twin.task.id} did the same work`];
  if (subject.kind !== 'durable') return;
  yield* checkEffects(subject, [...earlier, subject], evidence);
  const passes = subject.passes.toSorted((a, b) => a.fence - b.fence);
  for (const [i, pass] of passes.entries()) {
    for (const previous of passes.slice(0, i)) yield* comparePasses(subject, [previous, pass], earlier);
    yield* checkSuccessesKept(pass, earlier, (name) => findRenewedMs(name, subject, evidence));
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
  const executions = listPassesOfWork(subject, evidence).flatMap((pass) => pass.executions);
  const isOfWork = (name: string, value: unknown) =>
    executions.some(
      (one) => one.name === name && one.value === value && one.outcome === 'succeeded' && !one.abort?.isTimeout,
    );
  const recorded = runs
    .flatMap(({ journal }) => journal)
    .filter(({ entry }) => entry.state === 'succeeded' && isOfWork(entry.name, entry.value));
  const repeated = listRepeatedSubmits(subject, evidence);
  const known = new Set([
    ...executions,
    ...repeated.flatMap(({ passes }) => passes.flatMap((pass) => pass.executions)),
  ]);
  const foreign = evidence.passes.flatMap((pass) => pass.executions).filter((one) => !known.has(one));
  for (const { fence, executions: own, calls } of subject.passes) {
    for (const { name, step, start } of own.filter(({ step }) => step !== undefined)) {
      const renewedMs = findRenewedMs(name, subject, evidence);
      // An attempt with an older fence is fenced out, and cannot know of the result.
      const isKnown = ({ entry, commit }: (typeof recorded)[number]) =>
        entry.name === name &&
        commit.atMs > renewedMs &&
        (commit.zxid < fence || own.some(({ value }) => value === entry.value)) &&
        commit.position < start.position;
      if (recorded.some(isKnown)) yield ['step-repeated', `step ${name} ran again after its result was recorded`];
      const isSameUse = (one: (typeof own)[number]) => one.start.atMs > renewedMs && one.start.atMs <= subject.to;
      const hasKey = (one: (typeof own)[number]) => one.step?.idempotencyKey === step?.idempotencyKey;
      if (
        executions.some((one) => (one.name === name ? !hasKey(one) && isSameUse(one) : hasKey(one))) ||
        foreign.some(hasKey)
      )
        yield ['idempotency-key', `the key of step ${name} changed, or is that of another step`];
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

function listSettled({ calls }: Pass, untilMs: number): ContextCall[] {
  return calls
    .filter(({ end }) => end !== undefined && timeOf(end) <= untilMs)
    .sort((a, b) => positionOf(a.end) - positionOf(b.end));
}

/** What the later pass sees begins with what the earlier pass saw, unless it ends sooner. */
function* comparePasses(
  subject: Subject,
  [earlier, later]: readonly [Pass, Pass],
  runs: readonly Subject[],
): Generator<Finding> {
  const [before, after] = [earlier, later].map((pass) => listSettled(pass, findPeriod(pass, subject).to)) as [
    ContextCall[],
    ContextCall[],
  ];
  // The retry of a handler that has thrown at once waits for its child again.
  const final = before.at(-1);
  if (final?.kind === 'result' && final.error?.code === 'task_deadlock' && earlier.error?.code === 'task_deadlock')
    before.pop();
  // A retry keeps a caught step failure, or after an undo a timeout. It runs again if the handler still throws its own error.
  const isInherited = ({ name, end }: ContextCall) =>
    !subject.journal.some(
      ({ entry, commit }) => entry.name === name && commit.atMs >= subject.from && commit.position < positionOf(end),
    );
  const isKept = (call: ContextCall) =>
    isTimeout(call) ? runs.some(hasBegunUndo) : subject.run.isRetry && call.error?.code === 'step_failed';
  const doubted = before.findIndex((call) => isKept(call) && isInherited(call));
  if (doubted !== -1 && earlier.error?.code === 'own') before.length = doubted;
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

/** A retry keeps what has succeeded, unless it was undone or was a clean-up. A timeout is no success after an undo or a lost race. */
function* checkSuccessesKept(
  { calls }: Pass,
  earlier: readonly Subject[],
  findRenewed: (name: string) => number,
): Generator<Finding> {
  const undoneMs = earlier.findLast(hasBegunUndo)?.to ?? Number.NEGATIVE_INFINITY;
  const successes = earlier
    .flatMap(({ passes }) => passes.flatMap((pass) => pass.calls))
    .filter(({ kind, end, error }) => kind !== 'decision' && end !== undefined && error === undefined)
    .filter((call) => !isTimeout(call) || (timeOf(call.end) > undoneMs && !hasLostRace(call)));
  for (const call of calls) {
    const first = successes.find(
      ({ name, kind, end }) => name === call.name && kind === call.kind && timeOf(end) > findRenewed(name),
    );
    if (
      first !== undefined &&
      call.end !== undefined &&
      call.error?.code !== 'aborted' &&
      describe(first) !== describe(call)
    )
      yield [
        'replay-changed',
        `${call.kind} ${call.name} gave ${describe(first)}, and after a retry ${describe(call)}`,
      ];
  }
}
