/* The `undo` of a child: it reverses each success of a run that ends badly, once, and no retry builds on that success. */
import { toChildEntryName, toUndoName } from '@reeve/tasks/journal';
import type { Execution } from '../../swarm/observations.ts';
import { type Evidence, type Finding, findForcedMs, listUndos, type Subject } from './subject.ts';
import { NEVER, timeOf } from './timing.ts';

export function* checkChildUndos(subject: Subject, evidence: Evidence): Generator<Finding> {
  if (subject.kind !== 'durable') return;
  yield* checkAwaitedFailures(subject, evidence);
  const runs = evidence.subjects.filter(({ identity, from }) => identity === subject.identity && from <= subject.from);
  const isOwn = ({ job, parent, from }: Subject) =>
    job.hasUndo && runs.includes(parent as Subject) && from <= subject.to;
  // The latest run of each task.
  const children = [...new Map(evidence.subjects.filter(isOwn).map((child) => [child.task, child])).values()];
  const earlier = runs.filter((run) => run !== subject);
  for (const { undoes, start } of listUndos(subject.undoPasses)) {
    const child = children.findLast(({ job }) => toChildEntryName(job.name) === undoes?.step);
    const { outcome, result } = child?.run.status ?? {};
    if (child !== undefined && (outcome !== 'succeeded' || result !== undoes?.value || start.atMs < child.to))
      yield [
        'undo-value',
        `the undo of ${undoes?.step} got ${undoes?.value}, and the child is ${outcome} with ${result}`,
      ];
  }
  for (const child of children) {
    const { id } = child.task;
    const successor = children.find(({ job, from }) => job.name === child.job.name && from > child.from);
    if (earlier.some((run) => hasUndone(run, child))) {
      if (evidence.submissions.some(({ pass, taskId }) => taskId === id && subject.passes.some((own) => own === pass)))
        yield ['undone-result', `a retry got the child ${id}, which was undone`];
      if (listUndosOf(subject, child).length > 0) yield ['undo-repeated', `the child ${id} was undone again`];
    } else if (successor !== undefined)
      yield ['child-repeated', `submitted ${successor.task.id}, although the child ${id} was not undone`];
    else yield* checkEnd(subject, child, evidence);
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

/** A run that fails or is cancelled outlasts the child, and either undoes its success or says that it has not. */
function* checkEnd(subject: Subject, child: Subject, evidence: Evidence): Generator<Finding> {
  if (!endsWithoutFailedUndo(subject, evidence)) return;
  const { outcome } = subject.run.status ?? {};
  const { id } = child.task;
  const { status } = child.run;
  if (child.to > subject.to) yield ['undo-missed', `ended as ${outcome} before its child ${id}`];
  else if (status?.outcome === 'succeeded' && !hasUndone(subject, child))
    yield ['undo-missed', `ended as ${outcome} without undoing its child ${id}`];
  else if (status?.error?.undoFailed) yield ['undo-missed', `hides the failed undo in its child ${id}`];
  if (hasInterruptedWork(child, subject.to))
    yield ['undo-missed', `does not name its child ${id}, in which a task was cancelled after its work`];
}

/** Whether the run, or one below it at any depth, has had its effect without a result. A success answers for what is below it. */
function hasInterruptedWork({ kind, run, passes, children, to }: Subject, untilMs: number): boolean {
  const { outcome = 'succeeded' } = run.status ?? {};
  if (outcome === 'succeeded' || to > untilMs) return false;
  if (kind !== 'plain') return children.some((child) => hasInterruptedWork(child, to));
  return outcome === 'cancelled' && passes.some(({ end, error }) => end !== undefined && error === undefined);
}

/** The result of a generated task differs from that of every other. */
function listUndosOf(run: Subject, { job, run: { status } }: Subject): readonly Execution[] {
  return listUndos(run.undoPasses).filter(
    ({ undoes }) => undoes?.step === toChildEntryName(job.name) && undoes.value === status?.result,
  );
}

function hasUndone(run: Subject, child: Subject): boolean {
  const name = toUndoName(toChildEntryName(child.job.name));
  const isRecorded = run.journal.some(
    ({ entry, commit }) =>
      entry.name === name && entry.state === 'succeeded' && run.from <= commit.atMs && commit.atMs <= run.to,
  );
  return isRecorded && listUndosOf(run, child).some(({ outcome }) => outcome === 'succeeded');
}
