/* A signal with `wait` is delivered to that wait if and only if the call that sent it resolved. The loser of a race consumes nothing. */
import { toLoserName } from '../../swarm/interpreter.ts';
import type { SentAnswer, WaitListing } from '../../swarm/observations.ts';
import { ANSWER } from '../../swarm/signal-sender.ts';
import { type Evidence, type Finding, findCancellation, isFreshRetry, type Subject } from './subject.ts';
import { positionOf, SLACK_MS, timeOf } from './timing.ts';

export function* checkAnswers(subject: Subject, evidence: Evidence): Generator<Finding> {
  const answers = evidence.answers.filter(({ taskId }) => taskId === subject.task.id);
  const writes = subject.journal.filter(({ commit }) => subject.from <= commit.atMs && commit.atMs <= subject.to);
  for (const { entry } of writes) {
    const { name, signal, order = 0 } = entry;
    const answer = answers.find(({ payload }) => payload === signal?.payload);
    if (signal?.name === ANSWER && (answer?.wait !== name || answer.outcome === 'closed'))
      yield ['answer', `wait ${name} received ${signal.payload}, which was rejected or sent to another wait`];
    const winner = writes.find((other) => toLoserName(other.entry.name) === name && other.entry.state === 'succeeded');
    if (signal !== undefined && (winner?.entry.order ?? order) < order)
      yield ['lost-race', `wait ${name} consumed ${signal.payload} after it had lost its race`];
  }
  for (const answer of answers) {
    if (answer.start.atMs < subject.from || timeOf(answer.end) > subject.to) continue;
    const rivals = answers.filter((other) => other !== answer && other.wait === answer.wait);
    const check = answer.outcome === 'accepted' ? checkAccepted : checkRejected;
    if (answer.outcome !== undefined) yield* check(answer, { subject, evidence, rivals, writes });
  }
  for (const listing of evidence.listings.filter(({ taskId }) => taskId === subject.task.id)) {
    if (listing.start.atMs < subject.from || listing.end.atMs > subject.to) continue;
    const rivals = answers.filter(({ wait }) => wait === listing.wait);
    yield* checkListing(listing, { subject, evidence, rivals, writes });
  }
}

interface Context {
  readonly subject: Subject;
  readonly evidence: Evidence;
  /** The other answers to the same wait. */
  readonly rivals: readonly SentAnswer[];
  /** The journal writes of this run. */
  readonly writes: Subject['journal'];
}

function* checkAccepted({ wait, startedAt, payload, start }: SentAnswer, context: Context): Generator<Finding> {
  const { subject, evidence, rivals, writes } = context;
  const fail = (problem: string): Finding => ['answer', `${payload} was accepted for wait ${wait}, ${problem}`];
  const own = writes.filter(({ entry }) => entry.name === wait);
  const decided = own.find(({ entry }) => entry.state !== 'pending');
  if (decided !== undefined && decided.entry.signal?.payload !== payload) yield fail('which ended without it');
  const isOfRun = (other: SentAnswer) => other.start.atMs >= subject.from && timeOf(other.end) <= subject.to;
  if (rivals.some((other) => other.outcome === 'accepted' && isOfRun(other))) yield fail('and so was another answer');
  const [first] = own;
  if (first === undefined) return yield fail('which had not begun');
  if (startedAt === undefined && needsItem(wait, context))
    yield fail('by its name, although a retry had replaced its request');
  if (startedAt !== undefined && !own.some(({ entry }) => entry.startedAt === startedAt))
    yield fail('with the item of an earlier request');
  if (first.commit.atMs + toRemainingMs(first.entry) + SLACK_MS < start.atMs) yield fail('after its timeout');
  if (
    findCancellation(subject, evidence).to + SLACK_MS < start.atMs &&
    first.commit.atMs < findCancellation(subject, evidence).from
  )
    yield fail('after the cancellation');
}

function* checkRejected(answer: SentAnswer, context: Context): Generator<Finding> {
  const { wait, startedAt, payload, start } = answer;
  const current = context.writes.findLast(
    ({ entry, commit }) => entry.name === wait && commit.position < start.position,
  );
  const isAddressed = startedAt === undefined ? !needsItem(wait, context) : startedAt === current?.entry.startedAt;
  if (isAddressed && isSurelyOpen(answer, context))
    yield ['answer', `${payload} was rejected, although wait ${wait} was open`];
}

/** Whether a retry has discarded an earlier request of the wait, or a fresh one any request for an answer. */
function needsItem(wait: string, { subject, evidence, writes }: Context): boolean {
  if (writes.some(({ entry }) => entry.name === wait && (entry.generation ?? 0) > 0)) return true;
  const runs = evidence.subjects.filter(({ task, from }) => task === subject.task && from <= subject.from);
  const submitted = runs.findLast(({ run }) => !run.isRetry)?.run.start.position ?? 0;
  const freshStart = runs.findLast(isFreshRetry)?.run.start.position ?? 0;
  return subject.journal.some(
    ({ entry, commit }) =>
      entry.signals?.includes(ANSWER) && submitted < commit.position && commit.position < freshStart,
  );
}

function* checkListing(listing: WaitListing, context: Context): Generator<Finding> {
  const { wait, start, isListed, source } = listing;
  const { subject, evidence, rivals, writes } = context;
  // A fault may delay an event for any time.
  if (source === 'events()' && !evidence.calm.covers({ from: subject.from, to: timeOf(listing.end) })) return;
  if (!isListed && isSurelyOpen(listing, context)) yield ['open-waits', `${source} left out the open wait ${wait}`];
  const isAnswered = rivals.some(
    (one) => one.outcome === 'accepted' && one.start.atMs >= subject.from && positionOf(one.end) < start.position,
  );
  const hasEnded = writes.some(
    ({ entry, commit }) => entry.name === wait && entry.state !== 'pending' && commit.atMs + SLACK_MS < start.atMs,
  );
  if (isListed && (isAnswered || (hasEnded && evidence.calm.covers(subject))))
    yield ['open-waits', `${source} listed the closed wait ${wait}`];
}

/** Whether the wait was open from the start of a call to its end. */
function isSurelyOpen({ wait, start, end }: SentAnswer | WaitListing, context: Context): boolean {
  const { subject, evidence, rivals, writes } = context;
  const own = writes.filter(({ entry, commit }) => entry.name === wait && commit.position < positionOf(end));
  const last = own.at(-1);
  if (last === undefined || last.entry.state !== 'pending' || last.entry.closed) return false;
  const mayBeClosed =
    last.commit.position > start.position ||
    (subject.run.isRetry && last.entry.wakeAt !== undefined) ||
    (own[0]?.commit.atMs ?? 0) + toRemainingMs(last.entry) < timeOf(end) + SLACK_MS ||
    findCancellation(subject, evidence).from < timeOf(end) + SLACK_MS ||
    rivals.some((other) => other.outcome !== 'closed' && other.start.position < positionOf(end));
  return !mayBeClosed && evidence.calm.covers({ from: subject.from, to: timeOf(end) });
}

function toRemainingMs({ startedAt, wakeAt = Number.POSITIVE_INFINITY }: Subject['journal'][number]['entry']): number {
  return wakeAt - startedAt;
}
