/* Rules 3 and 4 of docs/reference/rules/failures.md: when the undo of a step runs, with what, and in which order. */
import { parseChildEntryName, toChildEntryName, toUndoName } from '@reeve/tasks/journal';
import type { Execution, Pass } from '../../swarm/observations.ts';
import { type Evidence, type Finding, findForcedMs, listUndos, type Subject } from './subject.ts';
import { NEVER, positionOf } from './timing.ts';

export function* checkUndos(subject: Subject, evidence: Evidence): Generator<Finding> {
  if (subject.kind !== 'durable') return;
  yield* checkUndoPasses(subject, evidence);
  yield* checkArguments(subject, evidence);
  yield* checkFailedSteps(subject, evidence);
  yield* checkEnd(subject, evidence);
  yield* checkOrder(subject, evidence);
}

/** The executions of all runs that do the same work. Those of a worker that had lost the task come before those of its successor. */
export function listExecutionsOfWork({ identity }: Subject, { subjects }: Evidence): readonly Execution[] {
  return subjects
    .flatMap((other) => (other.identity === identity ? [...other.passes, ...other.undoPasses] : []))
    .sort((a, b) => a.fence - b.fence)
    .flatMap(({ executions }) => executions);
}

/** The write of the step's entry that was the latest at a position. */
function findEntry({ journal }: Subject, name: string, position: number) {
  return journal.findLast(({ entry, commit }) => entry.name === name && commit.position <= position)?.entry;
}

/** A pass that undoes starts no step, and no step starts once the task has begun to undo for good. */
function* checkUndoPasses(subject: Subject, { calm }: Evidence): Generator<Finding> {
  const { passes, undoPasses, undoFrom, run } = subject;
  if (undoFrom < NEVER && run.status?.outcome === 'succeeded')
    yield ['undo-early', 'succeeded after it had begun to undo'];
  const stray = undoPasses.flatMap(({ executions }) => executions).find(({ step, undoes }) => step && !undoes);
  if (stray !== undefined) yield ['undo-early', `${stray.name} ran although the task was undoing its steps`];
  const later = passes.flatMap(({ executions }) => executions).find(({ start }) => start.atMs > undoFrom);
  if (later !== undefined && calm.covers(subject)) yield ['undo-early', `${later.name} ran after the undos had begun`];
  for (const { undoes, start } of listUndos(passes)) {
    const { step = '' } = undoes ?? {};
    if (parseChildEntryName(step) === undefined && findEntry(subject, step, start.position)?.state !== 'failed')
      yield ['undo-early', `step ${step} was undone while its handler ran, although it had not failed`];
  }
}

function* checkArguments(subject: Subject, evidence: Evidence): Generator<Finding> {
  const all = listExecutionsOfWork(subject, evidence);
  for (const undo of listUndos([...subject.passes, ...subject.undoPasses])) {
    const { step = '', value: given, stepKey } = undo.undoes ?? {};
    if (parseChildEntryName(step) !== undefined) continue;
    const tries = all.slice(0, all.indexOf(undo)).filter(({ name }) => name === step);
    const own = tries.filter((one) => one.step?.idempotencyKey === stepKey);
    const { state, value } = findEntry(subject, step, undo.start.position) ?? {};
    const isRight =
      state === 'succeeded' ? given === value : given === undefined || own.some((one) => one.value === given);
    if (!isRight) yield ['undo-value', `the undo of ${step} got ${given}, and the step is ${state} with ${value}`];
    // A crash can come between the record of a step and its start.
    if (evidence.calm.covers({ from: 0, to: undo.start.atMs }) && (own.length === 0 || own.at(-1) !== tries.at(-1)))
      yield ['undo-needless', `the undo of ${step} got the key ${stepKey}, with which that step has not run last`];
  }
}

/** Whether the step has run before a position, and no undo has succeeded between its last try and that position. */
function isLeft(all: readonly Execution[], name: string, position: number): boolean {
  const last = all.findLastIndex((one) => one.name === name && one.start.position < position);
  const isUndo = ({ undoes, outcome, end }: Execution) =>
    undoes?.step === name && outcome === 'succeeded' && positionOf(end) < position;
  return last !== -1 && !all.slice(last).some(isUndo);
}

function* checkFailedSteps(subject: Subject, evidence: Evidence): Generator<Finding> {
  const all = listExecutionsOfWork(subject, evidence);
  for (const { kind, name, instruction, error, end } of subject.passes.flatMap(({ calls }) => calls)) {
    if (kind === 'step' && instruction.args.undo && error?.code === 'step_failed' && isLeft(all, name, positionOf(end)))
      yield ['undo-missed', `the handler saw the failure of step ${name} before its undo had succeeded`];
  }
}

/** A run that ends without success has undone every step that began, or says that it has not. */
function* checkEnd(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { status, end } = subject.run;
  if (status?.outcome !== 'failed' && status?.outcome !== 'cancelled') return;
  if (findForcedMs(subject, evidence) < NEVER || subject.assignments.length === 0) return;
  const all = listExecutionsOfWork(subject, evidence);
  const undoable = all.filter(({ instruction, undoes }) => instruction.args.undo && !undoes);
  for (const name of new Set(undoable.map((one) => one.name))) {
    if (!isLeft(all, name, positionOf(end))) continue;
    const hasFailed = findEntry(subject, toUndoName(name), positionOf(end))?.state === 'failed';
    // The message names the first undo that has failed, and counts the others.
    const isReported = status.error?.undoFailed && /the undo of (step|child) /.test(status.error.message);
    if (!(hasFailed && isReported))
      yield ['undo-missed', `ended as ${status.outcome} without undoing step ${name}: ${status.error?.message}`];
  }
}

/** When the handler received the result of a step, or the handle of a child. */
function findReceipt(pass: Pass | undefined, step: string | undefined, { submissions }: Evidence): number | undefined {
  const call = pass?.calls.find(({ kind, name, error }) => kind === 'step' && name === step && !error);
  const submit = submissions.find((one) => one.pass === pass && pass && toChildEntryName(one.job.name) === step);
  return (call ?? submit)?.end?.position;
}

/** The final undos run one at a time, the latest step first. No recorded undo is repeated. */
function* checkOrder(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { passes, undoPasses, undoFrom } = subject;
  const toPlace = ({ undoes }: Execution) => findReceipt(passes.at(-1), undoes?.step, evidence);
  const final = listUndos(undoPasses).filter(({ start }) => start.atMs >= undoFrom);
  for (const undo of final) {
    const isSkipped = (other: Execution) =>
      other.start.position > undo.start.position && (toPlace(other) ?? 0) > (toPlace(undo) ?? NEVER);
    const skipped = final.find(isSkipped);
    if (skipped !== undefined) yield ['undo-order', `${undo.name} ran before ${skipped.name}`];
  }
  const all = listExecutionsOfWork(subject, evidence);
  for (const pass of [...passes, ...undoPasses]) {
    const undos = listUndos([pass]);
    for (const [at, undo] of undos.entries()) {
      const first = all.find(({ undoes }) => undoes?.stepKey === undo.undoes?.stepKey) ?? undo;
      const isRecorded = subject.journal.some(
        ({ entry, commit }) =>
          entry.name === undo.name &&
          entry.state === 'succeeded' &&
          commit.position > first.start.position &&
          commit.zxid < pass.fence,
      );
      if (isRecorded) yield ['undo-repeated', `${undo.name} ran again`];
      if (first.step?.idempotencyKey !== undo.step?.idempotencyKey)
        yield ['idempotency-key', `${undo.name} got a new key`];
      const previous = undoPasses.includes(pass) ? undos[at - 1] : undefined;
      if (previous !== undefined && previous.abort === undefined && positionOf(previous.end) > undo.start.position)
        yield ['undo-order', `${undo.name} began during ${previous.name}`];
    }
  }
}
