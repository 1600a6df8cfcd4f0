/* A task is neither suspended nor resumed without a reason, and events that it has missed reach it in their order. */
import type { ContextCall } from '../../swarm/observations.ts';
import { findJoinPauseMs, findSettleMs, listWaits } from './due.ts';
import { type Evidence, type Finding, findCancellation, type Subject } from './subject.ts';
import { CLOCK_ERROR_MS, formatMs, positionOf, SLACK_MS, timeOf } from './timing.ts';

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
    if (from < activeMs + IDLE_MS - CLOCK_ERROR_MS)
      yield ['suspended-early', `was suspended after only ${formatMs(from - activeMs)}`];
    const open = pass.calls.filter(({ end }) => end === undefined);
    // A backoff has jitter, and a suspension lists only one group of children in full.
    const isExact = open.every(
      (call) => call.kind !== 'step' && (call.instruction.op !== 'gather' || open.length === 1),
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
