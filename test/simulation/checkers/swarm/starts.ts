/* Guarantees 4 and 8: every start passes the limits, a waiting task holds nothing, and nothing starves. */
import { type TaskId, taskIdTime } from '@reeve/tasks';
import {
  findQueue,
  keepsOrder,
  listBlockers,
  listBuckets,
  listConcurrencyLimits,
  listHolds,
  listLimits,
  listOtherBlockers,
  listPayments,
  listQueues,
  listSerialKeys,
} from './blockers.ts';
import { listWaits, type Wait } from './due.ts';
import { type Evidence, type Finding, findCancellation, findFirstReplaced, type Subject } from './subject.ts';
import { CLOCK_ERROR_MS, formatMs, NEVER, overlap, type Period, SLACK_MS, timeOf } from './timing.ts';

/** A process that measures the clock during a fault may be off by half of that round trip. */
const DISTURBED_CLOCK_ERROR_MS = 2_000;

/** A task reserves its limits after it has lost three turns. */
const TURNS_LOST_MAX = 3;

export function* checkStarts(subject: Subject, evidence: Evidence): Generator<Finding> {
  const cancelled = findCancellation(subject, evidence);
  for (const wait of listWaits(subject, evidence)) {
    const { cause, due, to } = wait;
    const ready = { from: Math.max(wait.from, due.to), to };
    const isBlocked = (window: Period) => !listBlockers(subject, window, evidence).next().done;
    const idle = evidence.calm.findWindow(ready, SLACK_MS, isBlocked);
    if (idle !== undefined)
      yield ['stalled', `was due after its ${cause} wait, and nothing blocked it from ${formatMs(idle.from)} on`];
    if (to - ready.from > SLACK_MS) yield* checkOvertaking({ subject, wait, ready }, evidence);
    if (to - ready.from > SLACK_MS) yield* checkRateStarvation({ subject, wait, ready }, evidence);
    if (to - ready.from > SLACK_MS) yield* checkKeyStarvation({ subject, wait, ready }, evidence);
    if (to === subject.to) continue;
    // A cancellation may start the clean-up at once.
    const isCounted = evidence.calm.covers({ from: wait.from, to: Math.min(to, wait.from + SLACK_MS) });
    const errorMs = evidence.calm.covers(wait) ? CLOCK_ERROR_MS : isCounted ? DISTURBED_CLOCK_ERROR_MS : NEVER;
    if (to < due.from - errorMs && to < cancelled.from)
      yield ['early-start', `started ${formatMs(due.from - to)} before the end of its ${cause} wait`];
    yield* checkLimits(subject, wait, evidence);
    yield* checkSerialOrder(subject, wait, evidence);
  }
  yield* checkOverlap(subject, evidence);
  const { pinned, eachHost } = subject.args;
  for (const { worker } of subject.assignments) {
    if (pinned && worker !== 'w1') yield ['labels', `requires w1, and was assigned to ${worker}`];
    if (eachHost && (subject.part ?? worker) !== worker)
      yield ['fan-out', `the part of ${subject.part} ran on ${worker}`];
  }
}

/** User code has ended or was aborted before the next attempt of its task, serial key or debounce key starts (I6). */
function* checkOverlap(subject: Subject, { subjects, processPauses, calm }: Evidence): Generator<Finding> {
  const keys = listSerialKeys(subject);
  const rivals = subjects
    .filter((other) => other.task === subject.task || listSerialKeys(other).some((key) => keys.includes(key)))
    .flatMap(({ passes }) => passes);
  for (const pass of subject.passes) {
    // An execution without an end has died with its process.
    for (const { name, start, end, abort } of pass.executions.filter(({ end }) => end !== undefined)) {
      const live = { from: start.atMs, to: Math.min(timeOf(end), timeOf(abort)) };
      if (processPauses.some((pause) => pause.name === pass.process && overlap(pause, live))) continue;
      const rival = rivals.find(
        (other) => other !== pass && live.from < other.start.atMs && other.start.atMs < live.to,
      );
      if (rival !== undefined) yield ['overlap', `${name} was still running when ${rival.taskId} started`];
      // A worker that stays with the cluster keeps the keys of aborted code until that has returned.
      const aborted = { from: start.atMs, to: timeOf(end) };
      if (rival !== undefined || keys.length === 0 || !abort?.isTimeout || !calm.covers(aborted)) continue;
      const early = rivals.find(
        (other) => other.fence !== pass.fence && live.to < other.start.atMs && other.start.atMs < aborted.to,
      );
      if (early !== undefined) yield ['overlap', `${name} had outlived its timeout when ${early.taskId} started`];
    }
  }
}

/** While the blob store fails, a task whose handler has returned, or will not start, takes no room in its queue. */
function mayAwaitStore(subject: Subject, atMs: number, { hasBlobStore, calm }: Evidence): boolean {
  const { assignments, passes, undoPasses } = subject;
  const assigned = assignments.find(({ from, to }) => from <= atMs && atMs < to);
  if (!hasBlobStore || assigned === undefined || calm.covers({ from: assigned.from, to: atMs })) return false;
  // An undo runs code too, and so does a step that its handler has not awaited.
  return ![...passes, ...undoPasses].some(
    ({ start, end, executions }) =>
      assigned.from <= start.atMs &&
      start.atMs < assigned.to &&
      (timeOf(end) > atMs || executions.some((one) => Math.min(timeOf(one.end), timeOf(one.abort)) > atMs)),
  );
}

function* checkLimits(subject: Subject, { from, to: atMs }: Wait, evidence: Evidence): Generator<Finding> {
  const assigned = evidence.subjects.filter(({ assignments }) =>
    assignments.some(({ from, to }) => from <= atMs && atMs < to),
  );
  for (const { subject: name, blocker, counts } of listConcurrencyLimits(subject, atMs)) {
    const limit = Math.max(...listLimits(name, { from: atMs, to: atMs }, evidence));
    const isCertain = (other: Subject) => blocker !== 'queue-limit' || new Set(listQueues(other, atMs)).size === 1;
    const isCounted = (other: Subject) => blocker !== 'queue-limit' || !mayAwaitStore(other, atMs, evidence);
    const count = assigned.filter(counts).filter(isCertain).filter(isCounted).length;
    if (count > limit) yield [blocker, `was assigned as number ${count} under "${name}", which allows ${limit}`];
  }
  for (const { key, holder, from: thrownMs } of listHolds(evidence)) {
    const held = listWaits(holder, evidence).find((wait) => wait.cause === 'deferral' && wait.from >= thrownMs);
    const isOnly = holder.passes.every(
      ({ executions }) => executions.filter(({ outcome }) => outcome === 'deferred').length < 2,
    );
    if (held === undefined || !isOnly || holder === subject || !subject.keys.includes(key)) continue;
    if (holder.assignments.some(({ from }) => from > thrownMs && from < held.from)) continue;
    if (evidence.holdReleases.some(({ start, end }) => start.atMs <= atMs && timeOf(end) >= thrownMs)) continue;
    const isKnown = from > held.from || atMs > evidence.calm.noticedBy(held.from);
    if (isKnown && atMs < held.due.from - CLOCK_ERROR_MS) yield ['hold', `was assigned while ${key} was held`];
  }
}

/** A task keeps its place in a serial order while it is ready or suspended, and after it has lost its worker. */
function* checkSerialOrder(subject: Subject, own: Wait, evidence: Evidence): Generator<Finding> {
  const keys = listSerialKeys(subject);
  const atMs = own.to;
  for (const other of keys.length > 0 ? evidence.subjects : []) {
    const key = other === subject ? undefined : listSerialKeys(other).find((one) => keys.includes(one));
    if (key === undefined || other.from > atMs || other.to <= atMs) continue;
    const wait = listWaits(other, evidence).find(({ from, to }) => from <= atMs && atMs < to);
    const isEarlier =
      other.run.start.position < subject.run.start.position && !other.run.isRetry && !subject.run.isRetry;
    const isReady = wait !== undefined && (wait.due.to === wait.from || evidence.calm.isLate(wait.due.to, atMs));
    const isCancelled = findCancellation(other, evidence).from <= atMs;
    if (wait === undefined || wait.cause === 'suspension')
      yield ['serial-overlap', `started while ${other.task.id} was ${wait ? 'suspended' : 'assigned'} with ${key}`];
    else if (keepsOrder(other, { wait, key }, evidence))
      yield ['keep-order', `passed ${other.task.id}, which has keepOrder, during its ${wait.cause} with ${key}`];
    else if (isKeptDuring(wait, other, key))
      yield ['serial-overlap', `started while ${other.task.id} kept ${key} during its ${wait.cause}`];
    else if (isEarlier && isReady && !isCancelled && own.cause === 'first' && !other.args.startWithinMs)
      yield ['serial-order', `started ahead of ${other.task.id} with ${key}`];
  }
}

/** A durable task that backs off keeps its debounce key, and during its clean-up all serial keys. */
function isKeptDuring({ from, cause }: Wait, { kind, passes }: Subject, key: string): boolean {
  if (kind !== 'durable' || (cause !== 'backoff' && cause !== 'deferral')) return false;
  return passes.some(({ calls }) =>
    calls.some(({ start, isCleanUp }) => start.atMs <= from && (isCleanUp || key.startsWith('debounce'))),
  );
}

interface Waiting {
  readonly subject: Subject;
  readonly wait: Wait;
  readonly ready: Period;
}

/** No task starts ahead of one that has fewer demands, and has a higher priority or is older. */
function* checkOvertaking({ subject, wait, ready }: Waiting, evidence: Evidence): Generator<Finding> {
  const { args, keys, handler, kind } = subject;
  if (kind === 'fan-out' || args.cpu || args.gpu || args.pinned || args.eachHost) return;
  // Once its `maxWait` has passed, a debounced task has the place of the one that it has replaced.
  const first = findFirstReplaced(subject, evidence);
  const inLineMs =
    args.maxWaitMs && first.args.maxWaitMs ? Math.min(ready.from, first.from + args.maxWaitMs) : ready.from;
  const expiresMs = wait.cause === 'first' ? wait.due.from + (args.startWithinMs ?? NEVER) : NEVER;
  const untilMs = Math.min(ready.to, expiresMs, findCancellation(subject, evidence).from);
  for (const other of evidence.subjects) {
    const atMs = other.assignments[0]?.from ?? untilMs;
    const window = { from: atMs - SLACK_MS, to: atMs };
    if (window.from < ready.from || atMs >= untilMs || !evidence.calm.covers({ from: inLineMs, to: atMs })) continue;
    if (other.handler !== handler || findQueue(other, atMs) !== findQueue(subject, window.from)) continue;
    if (!keys.every((key) => other.keys.includes(key)) || other.run.isRetry || other.args.debounceMs) continue;
    const lead = (args.priority ?? 0) - (other.args.priority ?? 0);
    // The age of a task is that of its id, so a child is as old as its parent. A replacement inherits its place.
    const isOlder =
      wait.cause === 'first' &&
      other.from > inLineMs + SLACK_MS &&
      taskIdTime(findFirstReplaced(other, evidence).task.id as TaskId) > taskIdTime(first.task.id as TaskId) &&
      readTenant(other) === readTenant(subject);
    if (lead < 0 || (lead === 0 && !isOlder)) continue;
    if ([...listBlockers(subject, window, evidence)].includes('serial')) continue;
    yield [lead > 0 ? 'priority' : 'overtaken', `waited while ${other.task.id} started ahead of it`];
  }
}

const readTenant = ({ task }: Subject) => task.spec.fairnessKey;

/** Tasks of lower priority do not keep taking the tokens that a task waits for. */
function* checkRateStarvation({ subject, ready }: Waiting, evidence: Evidence): Generator<Finding> {
  const buckets = listBuckets(subject, ready.from);
  const payments = buckets.flatMap(({ name }) => listPayments(name, evidence));
  const isLower = ({ args }: Subject) => (args.priority ?? 0) < (subject.args.priority ?? 0);
  if (!payments.some(({ payer }) => isLower(payer))) return;
  // Enough to pay off the largest debt, and then to fill each bucket in turn, also for a costlier task that is ahead.
  const refillMs = buckets.map(({ name, cost, rate }) => {
    const own = listPayments(name, evidence);
    const debt = Math.max(0, ...own.map((payment) => payment.cost - rate.burst));
    const ahead = own.filter(({ payer, atMs }) => !isLower(payer) && ready.from <= atMs && atMs <= ready.to);
    const needed = Math.max(cost, ...ahead.map((payment) => payment.cost));
    return ((debt + Math.min(needed, rate.burst)) * rate.periodMs) / rate.limit;
  });
  // A task reserves its tokens at its third setback, so one of several buckets may be emptied again before that.
  const lostTurnMs = buckets.length > 1 ? Math.max(...refillMs) : 0;
  const isExcused = (window: Period) => {
    const paid = payments.filter(({ atMs }) => window.from <= atMs && atMs <= window.to);
    if (paid.length === 0 || !paid.every(({ payer }) => isLower(payer))) return true;
    // In a long window, tasks that ran one after another would add up to a full limit.
    const starts = Array.from({ length: Math.ceil((window.to - window.from) / SLACK_MS) }, (_, at) => at * SLACK_MS);
    const parts = starts.map((ms) => ({ from: window.from + ms, to: window.from + ms + SLACK_MS }));
    return parts.some((part) => !listOtherBlockers(subject, part, evidence).next().done);
  };
  const allowedMs = refillMs.reduce((a, b) => a + b, SLACK_MS + lostTurnMs);
  const window = evidence.calm.findWindow(ready, allowedMs, isExcused);
  if (window !== undefined)
    yield ['starvation', `tasks of lower priority kept taking its tokens from ${formatMs(window.from)} on`];
}

/** Tasks of lower priority do not keep taking, one key at a time, the keys that a task needs together. */
function* checkKeyStarvation({ subject, ready }: Waiting, evidence: Evidence): Generator<Finding> {
  const { keys, args } = subject;
  if (keys.length < 2 || !evidence.calm.covers(ready)) return;
  if ([...listBlockers(subject, ready, evidence)].some((blocker) => blocker !== 'key-limit' && blocker !== 'slots'))
    return;
  const lower = evidence.subjects.filter(
    (other) => other.parent === undefined && (other.args.priority ?? 0) < (args.priority ?? 0),
  );
  const findTakenMs = (key: string, afterMs: number) =>
    Math.min(
      ...lower
        .flatMap((other) => (other.keys.includes(key) ? other.assignments : []))
        .map(({ from }) => (from > afterMs ? from : NEVER)),
    );
  let atMs = ready.from;
  for (let turn = 0; turn <= TURNS_LOST_MAX; turn += 1)
    atMs = Math.max(...keys.map((key) => findTakenMs(key, atMs + CLOCK_ERROR_MS)));
  if (atMs < ready.to)
    yield ['starvation', `tasks of lower priority kept taking each of its keys until ${formatMs(atMs)}`];
}
