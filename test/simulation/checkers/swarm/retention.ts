/* Which finished tasks the primary deletes: the oldest beyond each allowance, and none that a retry needs. */
import type { Run } from '../task.ts';
import type { Evidence, Finding, Subject } from './subject.ts';
import { NEVER, SLACK_MS, timeOf } from './timing.ts';

/** The primary deletes in rounds. */
const ROUND_MS = 2_500;
/** After this time, a child may count towards the allowance of its parent. */
const FAMILY_GRACE_MS = 5_000;

const isFailure = ({ status }: Run) =>
  status?.outcome === 'cancelled'
    ? status.cancellation?.reason === 'deadline_exceeded'
    : status?.outcome !== 'succeeded';

/** Whether no other task decides how long it is kept. */
const isAlone = ({ task }: Subject, { subjects }: Evidence) =>
  task.spec.parent === undefined &&
  task.spec.unique === undefined &&
  !subjects.some(({ parent }) => parent?.task === task);

export function* checkRetention(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { task, run, args, parent, to } = subject;
  const { masters, calm, subjects, retainMax, tasks } = evidence;
  const hasRetain = args.retain !== undefined || parent?.task.spec.retainMs !== undefined;
  if (hasRetain !== (task.spec.retainMs !== undefined))
    yield ['retain', `is stored with the retention ${JSON.stringify(task.spec.retainMs)}`];
  const removedMs = timeOf(run.removed);
  if (run.status?.outcome === 'succeeded' && subjects.length > retainMax && isAlone(subject, evidence)) {
    const newer = subjects.filter(
      (other) =>
        other.to > to + SLACK_MS &&
        other.run.status?.outcome === 'succeeded' &&
        !other.run.removed &&
        isAlone(other, evidence),
    );
    const excessMs = newer.map((other) => other.to).sort((a, b) => a - b)[retainMax - 1] ?? NEVER;
    if (calm.covers({ from: 0, to: removedMs }) && calm.isLate(excessMs + ROUND_MS, removedMs))
      yield ['retention', `was kept beside ${newer.length} newer successes`];
  }
  // The primary also removes a status when it retries a child.
  const isRetried = task.runs[task.runs.indexOf(run) + 1]?.isRetry === true;
  if (run.removed === undefined || !masters.has(run.removed.session) || isRetried || run.isDeletionRequested) return;
  const owner = subjects.findLast((other) => other.task === parent?.task && other.from < removedMs);
  const isNeeded = owner !== undefined && owner.kind !== 'plain' && owner.identity === parent?.identity;
  if (isNeeded && calm.isLate(removedMs, timeOf(owner.run.removed)))
    yield ['retention', 'was deleted before its parent, whose retry needs it'];
  if (listJoiners(subject, evidence).some((joiner) => calm.isLate(removedMs, timeOf(joiner.run.removed))))
    yield ['retention', 'was deleted before a durable task that has joined it'];
  if (args.retain || !isAlone(subject, evidence) || !calm.covers({ from: 0, to: removedMs })) return;
  const rivals = [...tasks.values()].flatMap(({ runs, spec }) =>
    runs.filter(
      (other) =>
        timeOf(other.end) <= removedMs &&
        ((spec.parent !== undefined && timeOf(other.end) + FAMILY_GRACE_MS <= removedMs) ||
          isFailure(other) ||
          (!isFailure(run) && timeOf(other.removed) >= to)),
    ),
  );
  if (rivals.length <= retainMax)
    yield ['retention', `was deleted although only ${rivals.length} tasks shared its allowance`];
}

/** The failed durable tasks that had joined the task well before it finished, and were never retried. */
function listJoiners({ task, to }: Subject, { subjects, submissions, calm }: Evidence): Subject[] {
  const joins = submissions.filter(
    ({ how, taskId, end }) => how === 'joined' && taskId === task.id && calm.isLate(timeOf(end), to),
  );
  return subjects.filter(
    (joiner) =>
      joiner.kind === 'durable' &&
      joiner.task.runs.length === 1 &&
      joiner.run.status?.outcome === 'failed' &&
      joins.some(({ pass }) => pass?.taskId === joiner.task.id),
  );
}
