/* The `undo` of a child: it reverses the child's work if the child fails or its parent ends badly, and no retry builds on that work. */
import { parseChildEntryName } from '@reeve/tasks/journal';
import type { Execution } from '../../swarm/observations.ts';
import { type Evidence, type Finding, findForcedMs, listUndos, type Subject } from './subject.ts';
import { NEVER, positionOf, timeOf } from './timing.ts';

export function* checkChildUndos(subject: Subject, evidence: Evidence): Generator<Finding> {
  if (subject.kind !== 'durable') return;
  yield* checkAwaitedFailures(subject, evidence);
  const runs = evidence.subjects.filter(({ identity, from }) => identity === subject.identity && from <= subject.from);
  const isOwn = ({ job, parent, from }: Subject) =>
    job.hasUndo && runs.includes(parent as Subject) && from <= subject.to;
  // The latest run of each task.
  const children = [...new Map(evidence.subjects.filter(isOwn).map((child) => [child.task, child])).values()];
  const undos = listUndos(runs.flatMap(({ passes, undoPasses }) => [...passes, ...undoPasses]));
  for (const { undoes, start } of listUndos([...subject.passes, ...subject.undoPasses])) {
    if (undoes === undefined || parseChildEntryName(undoes.step) === undefined) continue;
    const child = evidence.subjects.findLast(({ task, from }) => task.id === undoes.stepKey && from < start.atMs);
    const { outcome, result } = child?.run.status ?? {};
    if (child === undefined || result !== undoes.value || start.atMs < child.to)
      yield [
        'undo-value',
        `the undo of ${undoes.step} got ${undoes.value}, and the child is ${outcome} with ${result}`,
      ];
    if (outcome === 'succeeded' && listUndos(subject.passes).some((one) => one.undoes === undoes))
      yield ['undo-early', `the child ${undoes.stepKey} was undone while its parent ran, although it had succeeded`];
  }
  for (const child of children) {
    const { id } = child.task;
    const undone = undos.find(({ undoes, outcome }) => undoes?.stepKey === id && outcome === 'succeeded');
    const successor = children.find(({ job, from }) => job.name === child.job.name && from > child.from);
    const failure = subject.passes.flatMap(({ calls }) => calls).find(({ error }) => error?.cause === id);
    if (
      failure !== undefined &&
      hasLeftWork(child) &&
      child.to <= timeOf(failure.end) &&
      positionOf(undone?.end) > positionOf(failure.end)
    )
      yield ['undo-missed', `the handler saw the failure of the child ${id} before its undo had succeeded`];
    if (undone !== undefined && child.from > undone.start.atMs)
      yield ['undone-key', `the child ${id} resumed after its undo`];
    if (successor !== undefined && timeOf(undone?.end) > successor.from)
      yield ['child-repeated', `submitted ${successor.task.id}, although the child ${id} was not undone`];
    if (timeOf(undone?.end) > subject.to) yield* checkEnd(subject, child, evidence);
  }
}

function endsWithoutFailedUndo(subject: Subject, evidence: Evidence): boolean {
  const { outcome, error } = subject.run.status ?? {};
  if ((outcome !== 'failed' && outcome !== 'cancelled') || error?.undoFailed) return false;
  return findForcedMs(subject, evidence) === NEVER && subject.assignments.length > 0;
}

/** A run that has received the failure of its own child does not hide that an undo has failed there. */
function* checkAwaitedFailures(subject: Subject, evidence: Evidence): Generator<Finding> {
  if (!endsWithoutFailedUndo(subject, evidence)) return;
  const failed = subject.passes
    .flatMap(({ calls }) => calls)
    .filter(({ kind, error }) => kind === 'result' && error?.code === 'task_failed');
  for (const { taskIds = [], end } of failed) {
    for (const id of taskIds) {
      const child = evidence.subjects.findLast(({ task, from }) => task.id === id && from <= subject.to);
      const mayBeJoined = child?.args.unique || child?.args.debounceMs;
      if (child?.parent?.identity !== subject.identity || mayBeJoined || child.to > timeOf(end)) continue;
      if (child.run.status?.error?.undoFailed) yield ['undo-missed', `hides the failed undo in its child ${id}`];
    }
  }
}

/** A run that fails or is cancelled outlasts the child, and either undoes its work or says that it has not. */
function* checkEnd(subject: Subject, child: Subject, evidence: Evidence): Generator<Finding> {
  if (!endsWithoutFailedUndo(subject, evidence)) return;
  const { outcome } = subject.run.status ?? {};
  const { id } = child.task;
  if (child.to > subject.to) yield ['undo-missed', `ended as ${outcome} before its child ${id}`];
  else if (hasLeftWork(child)) yield ['undo-missed', `ended as ${outcome} without undoing its child ${id}`];
  else if (child.run.status?.error?.undoFailed) yield ['undo-missed', `hides the failed undo in its child ${id}`];
}

/** Whether the run, or one below it at any depth, has had an effect that no undo of its own covers. */
function hasLeftWork({ kind, run, passes, children, to }: Subject): boolean {
  if (run.status?.outcome === 'succeeded' || (kind === 'plain' && passes.length > 0)) return true;
  const executions = passes.flatMap((pass) => pass.executions);
  const isRecorded = ({ name }: Execution) =>
    run.status?.outcome === 'failed' &&
    passes.some(({ calls }) => calls.some((call) => call.name === name && call.end));
  return (
    executions.some((one) => one.step && !one.undoes && !one.instruction.args.undo && isRecorded(one)) ||
    children.some((child) => !child.job.hasUndo && child.to <= to && hasLeftWork(child))
  );
}
