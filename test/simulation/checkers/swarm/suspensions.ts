/* A task is neither suspended nor resumed without a reason, and events that it has missed reach it in their order. */
import { LIMITS, TUNED } from '../../settings.ts';
import type { ContextCall, Pass } from '../../swarm/observations.ts';
import { listBlockers } from './blockers.ts';
import { findClosedMs, findJoinPauseMs, findSettleMs, listWaits } from './due.ts';
import { type Evidence, type Finding, findCancellation, type Subject } from './subject.ts';
import { CLOCK_ERROR_MS, formatMs, NEVER, positionOf, SLACK_MS, timeOf } from './timing.ts';

const IDLE_MS = 2_000;

export function* checkSuspensions(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { kind, run, args, passes } = subject;
  yield* checkHandOver(subject, evidence);
  // A timeout ends a pass early, and a retry may leave waits of another branch.
  if (kind !== 'durable' || run.isRetry || args.timeoutMs || !evidence.calm.covers(subject)) return;
  const cancelledMs = findCancellation(subject, evidence).from - CLOCK_ERROR_MS;
  for (const { cause, from, to, due } of listWaits(subject, evidence)) {
    const pass = passes.findLast(({ start }) => start.atMs <= from);
    if (cause !== 'suspension' || pass === undefined || to >= cancelledMs) continue;
    const activeMs = Math.max(pass.start.atMs, ...pass.calls.map(({ start }) => start.atMs));
    if (from < activeMs + IDLE_MS - CLOCK_ERROR_MS && !listRivals(subject, pass, evidence).length)
      yield ['suspended-early', `was suspended after only ${formatMs(from - activeMs)}`];
    if (hasBlockedItsChild(subject, { pass, suspendedMs: from }, evidence))
      yield ['suspended-late', `kept its child from starting until ${formatMs(from)}`];
    const open = pass.calls.filter(({ end }) => end === undefined);
    // A backoff has jitter, and a suspension lists only one group of children in full.
    const isExact = open.every(
      (call) =>
        call.kind !== 'step' && findClosedMs(call) === NEVER && (call.instruction.op !== 'gather' || open.length === 1),
    );
    if (isExact && !mayPoll(subject) && to < due.to - SLACK_MS)
      yield ['resumed-early', `was resumed at ${formatMs(to)}, when none of its waits had ended`];
    if (findJoinPauseMs(subject, evidence) > 0) continue;
    const next = passes[passes.indexOf(pass) + 1];
    const timed = open.filter((call) => call.kind === 'sleep' || call.kind === 'result');
    const dueOf = (call: ContextCall) => findSettleMs(call, { subject, evidence, pass });
    const endOf = ({ name }: ContextCall) => next?.calls.find((call) => call.name === name)?.end;
    for (const early of timed.filter((call) => timeOf(endOf(call)) < cancelledMs)) {
      const late = timed.find(
        (call) =>
          [call.kind, early.kind].includes('sleep') &&
          dueOf(call) > dueOf(early) + SLACK_MS &&
          positionOf(endOf(call)) < positionOf(endOf(early)),
      );
      if (late !== undefined) yield ['wait-order', `${late.kind} ${late.name} overtook ${early.kind} ${early.name}`];
    }
  }
}

/** The awaited tasks that have a queue, a key or resources in common with the waiter, which may then be suspended at once. */
function listRivals(subject: Subject, { calls }: Pass, { subjects }: Evidence): readonly Subject[] {
  const isAwaited = ({ task }: Subject) => calls.some(({ taskIds }) => taskIds?.includes(task.id));
  const listQueues = ({ run }: Subject) => run.specs.map(({ spec }) => spec.queue);
  const limited = listQueues(subject).filter((queue) => queue === LIMITS.queue || queue === TUNED);
  return subjects.filter(
    (other) =>
      isAwaited(other) &&
      (listQueues(other).some((queue) => limited.some((own) => own === queue)) ||
        other.keys.some((key) => subject.keys.includes(key)) ||
        (other.task.spec.needs && subject.task.spec.needs)),
  );
}

/** Whether a parent that only awaited children lingered, although the limit of their common queue kept them all waiting. */
function hasBlockedItsChild(
  subject: Subject,
  { pass, suspendedMs }: { readonly pass: Pass; readonly suspendedMs: number },
  evidence: Evidence,
): boolean {
  const activeMs = Math.max(...pass.calls.map(({ start }) => start.atMs));
  const window = { from: activeMs, to: suspendedMs };
  if (pass.calls.some(({ kind }) => kind !== 'result') || suspendedMs - activeMs < IDLE_MS / 2) return false;
  const open = subject.children.filter(({ to }) => to > pass.start.atMs);
  const isBlocked = (child: Subject) =>
    child.run.specs.every(({ spec }) => subject.run.specs.every((own) => own.spec.queue === spec.queue)) &&
    child.assignments.every(({ from }) => from >= suspendedMs) &&
    child.to >= suspendedMs &&
    [...listBlockers(child, window, evidence)].includes('queue-limit');
  const awaited = pass.calls.flatMap(({ end, taskIds = [] }) => (end === undefined ? taskIds : []));
  const isOwn = awaited.every((taskId) => open.some(({ task }) => task.id === taskId));
  return awaited.length > 0 && isOwn && evidence.limitChanges.length === 0 && open.every(isBlocked);
}

/** A draining worker starts no further step. */
function* checkHandOver({ passes }: Subject, { drain }: Evidence): Generator<Finding> {
  for (const { process, start, executions } of passes) {
    if (process !== drain?.name || start.atMs > drain.atMs) continue;
    const late = executions.find((one) => one.step !== undefined && one.start.atMs > drain.atMs + SLACK_MS / 3);
    if (late !== undefined) yield ['drain', `step ${late.name} started on a draining worker`];
  }
}

/** A task whose child needs a serial key of an ancestor resumes from time to time, to look for a deadlock. */
function mayPoll({ parent, children }: Subject): boolean {
  const needed = children.flatMap(({ keys }) => keys.filter((key) => key.startsWith('serial:')));
  const holds = (ancestor?: Subject): boolean =>
    ancestor !== undefined && (ancestor.keys.some((key) => needed.includes(key)) || holds(ancestor.parent));
  return holds(parent);
}
