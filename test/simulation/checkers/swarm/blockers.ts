/* The reference model of limits: what may keep a due task from starting. A task holds only what the guides say. */
import { findKeyRate, LIMITS, OFFER, OWN_LIMIT, RATES, type Rate, TUNED } from '../../settings.ts';
import type { Execution } from '../../swarm/observations.ts';
import { isResumption } from '../task.ts';
import { findEndMs, listWaits, type Wait } from './due.ts';
import { type Evidence, findCancellation, type Subject } from './subject.ts';
import { CLOCK_ERROR_MS, NEVER, overlap, type Period, timeOf } from './timing.ts';

export type Blocker = 'pause' | 'queue-limit' | 'key-limit' | 'serial' | 'hold' | 'resources' | 'slots' | 'rate';

/** A task that does not fit reserves its needs after 30 s. */
const RESERVATION_MS = 29_000;

/** Tokens that the primary has set aside for a task that another limit then blocks are used after this time. */
const RECHECK_MS = 1_000;

export interface Bucket {
  readonly name: string;
  readonly rate: Rate;
  readonly cost: number;
}

export function findQueue({ run }: Subject, atMs: number): string {
  return (run.specs.findLast(({ commit }) => commit.atMs <= atMs) ?? run.specs[0])?.spec.queue ?? 'default';
}

/** A task that is moved just as it is assigned counts towards either queue until that attempt ends. */
export function listQueues(subject: Subject, atMs: number): string[] {
  const assignedMs = subject.assignments.find(({ from, to }) => from <= atMs && atMs <= to)?.from ?? atMs;
  return [findQueue(subject, assignedMs - CLOCK_ERROR_MS), findQueue(subject, assignedMs), findQueue(subject, atMs)];
}

/** Debounced tasks of one key run in order, as if they had a serial key. */
export function listSerialKeys({ keys, args, handler, job }: Subject): string[] {
  const serial = keys.filter((key) => key.startsWith('serial:'));
  return args.debounceMs ? [...serial, `debounce ${handler} ${job.lineage}`] : serial;
}

export function listBuckets(subject: Subject, atMs: number): Bucket[] {
  const { keys, args, handler, kind } = subject;
  const toCost = (family: string) => (family === 'tokens' ? (args.cost ?? 1) : 1);
  const hasPaid = isResumption(subject.task, { atMs });
  const buckets = Object.entries(RATES.families).flatMap(([family, rate]) =>
    keys
      .filter((key) => key.startsWith(`${family}:`))
      .map((name): Bucket => ({ name, rate: findKeyRate(name, rate), cost: hasPaid ? 0 : toCost(family) })),
  );
  if (kind === 'fan-out') return [];
  if (args.metered) buckets.push({ name: handler, rate: RATES.handlers, cost: 1 });
  if (findQueue(subject, atMs) === RATES.queue.name) buckets.push({ name: 'queue', rate: RATES.queue, cost: 1 });
  return buckets;
}

/** The values that a limit may have had during the period, as the primary saw it. */
export function listLimits(subject: string, period: Period, { limitChanges, calm }: Evidence): number[] {
  if (subject === `queue ${LIMITS.queue}`) return [LIMITS.perQueue];
  if (subject === `key ${LIMITS.keyFamily}`) return [LIMITS.perKey];
  if (subject === `key ${OWN_LIMIT.key}`) return [OWN_LIMIT.limit];
  if (limitChanges.length === 0) return [NEVER];
  const changes = [{ limit: NEVER, start: { atMs: 0 } }, ...limitChanges.filter((one) => one.subject === subject)];
  const ends = limitChanges.filter((one) => one.subject === subject).map(({ end }) => calm.noticedBy(timeOf(end)));
  return changes
    .filter(({ start }, i) => overlap({ from: start.atMs, to: ends[i] ?? NEVER }, period))
    .map(({ limit }) => limit);
}

/** Until when code may keep its attempt open. Beyond its grace period, it does so only in a task that holds limits. */
export function findHeldUntilMs(execution: Execution, subject: Subject, evidence: Evidence): number {
  const { keys, args } = subject;
  const assigned = subject.assignments.findLast(({ from }) => from <= execution.start.atMs) ?? subject;
  const isLimited = (queue: string) => Math.min(...listLimits(`queue ${queue}`, assigned, evidence)) < NEVER;
  const holdsLimits =
    keys.length > 0 ||
    args.debounceMs ||
    args.cpu ||
    args.gpu ||
    listQueues(subject, execution.start.atMs).some(isLimited);
  return holdsLimits ? timeOf(execution.end) : findEndMs(execution);
}

/** A concurrency limit or pause of the task, and the tasks that count towards it. */
export interface Limit {
  readonly subject: string;
  readonly blocker: Blocker;
  readonly counts: (other: Subject) => boolean;
}

export function listConcurrencyLimits(subject: Subject, atMs: number): Limit[] {
  const queue = findQueue(subject, atMs);
  const isInQueue = (other: Subject) => other.kind !== 'fan-out' && listQueues(other, atMs).includes(queue);
  const ofKeys = subject.keys
    .filter((key) => key.startsWith(`${LIMITS.keyFamily}:`) || key.startsWith(`${TUNED}:`))
    .map(
      (key): Limit => ({
        subject: `key ${key === OWN_LIMIT.key ? key : key.split(':')[0]}`,
        blocker: 'key-limit',
        counts: ({ keys }) => keys.includes(key),
      }),
    );
  return [
    { subject: `pause ${queue}`, blocker: 'pause', counts: () => true },
    { subject: `pause ${subject.handler}`, blocker: 'pause', counts: () => true },
    // A fan-out needs room in its queue, but uses none.
    { subject: `queue ${queue}`, blocker: 'queue-limit', counts: isInQueue },
    ...ofKeys,
  ];
}

/** Everything that may have blocked the task at some time in the window. */
export function* listBlockers(subject: Subject, window: Period, evidence: Evidence): Generator<Blocker> {
  yield* listExhausted(subject, window, evidence);
  yield* listReserved(subject, window, evidence);
}

/** The concurrency limits whose last slot may be reserved for a task that is ahead in line, and waits for another limit. */
function* listReserved(subject: Subject, window: Period, evidence: Evidence): Generator<Blocker> {
  const others = evidence.subjects.filter((other) => other !== subject && overlap(other, window));
  const isReserving = (other: Subject) =>
    mayBeAhead(other, subject) &&
    listWaits(other, evidence).some(({ due, to }) => overlap({ from: due.from, to }, window)) &&
    [...listExhausted(other, window, evidence)].some(leadsToReservation);
  for (const { subject: name, blocker, counts } of listConcurrencyLimits(subject, window.from)) {
    const rivals = blocker === 'pause' ? [] : others.filter(counts);
    const assigned = rivals.filter(({ assignments }) => assignments.some((period) => overlap(period, window)));
    if (assigned.length + 1 >= Math.min(...listLimits(name, window, evidence)) && rivals.some(isReserving))
      yield blocker;
  }
}

const mayBeAhead = (other: Subject, { args }: Subject) => (other.args.priority ?? 0) >= (args.priority ?? 0);

const leadsToReservation = (blocker: Blocker) => blocker !== 'pause' && blocker !== 'serial';

/** The blockers other than reserved slots. */
function* listExhausted(subject: Subject, window: Period, evidence: Evidence): Generator<Blocker> {
  yield* listOtherBlockers(subject, window, evidence);
  if (listBuckets(subject, window.from).some((bucket) => lacksTokens({ subject, bucket, window }, evidence)))
    yield 'rate';
}

/** The blockers other than rate limits and reserved slots. */
export function* listOtherBlockers(subject: Subject, window: Period, evidence: Evidence): Generator<Blocker> {
  const others = evidence.subjects.filter((other) => other !== subject && overlap(other, window));
  const assigned = others.filter(({ assignments }) => assignments.some((period) => overlap(period, window)));
  for (const atMs of [window.from, window.to]) {
    for (const { subject: name, blocker, counts } of listConcurrencyLimits(subject, atMs)) {
      const limit = Math.min(...listLimits(name, window, evidence));
      if (assigned.length >= limit && assigned.filter(counts).length >= limit) yield blocker;
    }
  }
  const isSerial = listSerialKeys(subject).length > 0;
  if (isSerial && others.some((other) => keepsSerialPlace({ other, subject, evidence }, window))) yield 'serial';
  if (others.some((other) => isPredecessor(other, subject))) yield 'serial';
  if (others.some((other) => holdsRetry({ other, subject, evidence }, window))) yield 'serial';
  if (subject.args.pair && listHolds(evidence).some((hold) => subject.keys.includes(hold.key) && overlap(hold, window)))
    yield 'hold';
  yield* listWorkerBlockers({ subject, others, window }, evidence);
}

/** A task that has taken its deduplication key from a cancelled task starts after that one. */
function isPredecessor(other: Subject, { task, from }: Subject): boolean {
  const { unique } = task.spec;
  return unique !== undefined && !unique.while && other.task.spec.unique?.hash === unique.hash && other.from < from;
}

/** A retried parent first starts when its cancelled descendants have stopped, and each failed child has got its deduplication key. */
function holdsRetry(
  { other, subject, evidence }: { readonly other: Subject; readonly subject: Subject; readonly evidence: Evidence },
  window: Period,
): boolean {
  if (!subject.run.isRetry || subject.assignments.some(({ from }) => from < window.from)) return false;
  if (!overlap(other, window) || !isDescendant(other, subject)) return false;
  if (findCancellation(other, evidence).from <= subject.from) return true;
  const hash = other.task.spec.unique?.hash;
  const sharesKey = ({ task }: Subject) =>
    task !== other.task && task.spec.parent === subject.task.id && task.spec.unique?.hash === hash;
  return hash !== undefined && evidence.subjects.some(sharesKey);
}

function isDescendant({ parent }: Subject, ancestor: Subject): boolean {
  return parent !== undefined && (parent.task === ancestor.task || isDescendant(parent, ancestor));
}

/** With `keepOrder`, no task with the same `serial` key starts between a task's first backoff or deferral and its end. */
export function keepsOrder(subject: Subject, { wait, key }: { wait: Wait; key: string }, evidence: Evidence): boolean {
  if (key.startsWith('debounce')) return false;
  const hasBackedOff = ({ cause, from }: Wait) => from <= wait.from && (cause === 'backoff' || cause === 'deferral');
  return Boolean(subject.args.keepOrder) && listWaits(subject, evidence).some(hasBackedOff);
}

/** Only a task that is delayed or waits for a retry lets later ones pass. */
function keepsSerialPlace(
  { other, subject, evidence }: { readonly other: Subject; readonly subject: Subject; readonly evidence: Evidence },
  window: Period,
): boolean {
  const keys = listSerialKeys(subject);
  const shared = listSerialKeys(other).filter((key) => keys.includes(key));
  if (shared.length === 0) return false;
  const wait = listWaits(other, evidence).find(({ from, to }) => from <= window.from && window.to <= to);
  if (wait === undefined || wait.cause === 'suspension') return true;
  if (shared.some((key) => keepsOrder(other, { wait, key }, evidence))) return true;
  // A durable task that has begun keeps its debounce key during a backoff, and all its serial keys during its clean-up.
  const sharesDebounceKey = shared.some((key) => key.startsWith('debounce'));
  const isKept = sharesDebounceKey || findCancellation(other, evidence).from <= wait.from;
  if (isKept && other.kind !== 'plain' && wait.cause !== 'first') return true;
  const isLater = other.run.start.position > subject.run.start.position && !other.run.isRetry && !subject.run.isRetry;
  return (
    window.to >= wait.due.from &&
    !(isLater && wait.cause === 'first' && !other.args.debounceMs && !subject.args.debounceMs)
  );
}

/** The holds that deferrals may have placed, from the `RetryAfter` to the end of its task's wait or their release. */
export function listHolds(evidence: Evidence): (Period & { readonly key: string; readonly holder: Subject })[] {
  return evidence.subjects.flatMap((holder) => {
    const key = holder.keys.find((one) => one.startsWith(`${LIMITS.keyFamily}:`));
    if (key === undefined) return [];
    return holder.passes
      .flatMap(({ executions }) => executions)
      .filter(({ outcome, instruction }) => outcome === 'deferred' && instruction.args.holds)
      .map(({ end, instruction }) => {
        const writtenMs = holder.assignments.find(({ to }) => to >= timeOf(end))?.to ?? timeOf(end);
        const releasedMs = timeOf(
          evidence.holdReleases.find(({ start }) => evidence.calm.isLate(writtenMs, start.atMs))?.end,
        );
        return {
          key,
          holder,
          from: timeOf(end),
          to: Math.min(releasedMs, writtenMs + (instruction.args.deferMs ?? 1)),
        };
      });
  });
}

interface Competition {
  readonly subject: Subject;
  readonly others: readonly Subject[];
  readonly window: Period;
}

function* listWorkerBlockers({ subject, others, window }: Competition, evidence: Evidence): Generator<Blocker> {
  const { pinned, eachHost, cpu = 0, gpu = 0 } = subject.args;
  const host = eachHost && subject.part !== undefined ? subject.part : pinned ? 'w1' : undefined;
  const isReserving = ({ args, from }: Subject) => (args.cpu || args.gpu) && from + RESERVATION_MS < window.to;
  const blockers = (host === undefined ? evidence.workers : [host]).map((name): Blocker | undefined => {
    const own = others.filter(({ assignments }) =>
      assignments.some((one) => one.worker === name && overlap(one, window)),
    );
    const lacks = (need: 'cpu' | 'gpu', offer: number) =>
      own.reduce((sum, { args }) => sum + (args[need] ?? 0), subject.args[need] ?? 0) > offer;
    if ((evidence.departures.get(name) ?? NEVER) <= window.to) return 'slots';
    if (cpu + gpu > 0 && others.some(isReserving)) return 'resources';
    if ((cpu > 0 && lacks('cpu', OFFER.resources.cpu)) || (gpu > 0 && lacks('gpu', OFFER.devices.gpu.length)))
      return 'resources';
    return own.length + countAbandoned(name, window, evidence) >= evidence.slots ? 'slots' : undefined;
  });
  if (!blockers.includes(undefined)) yield* blockers as Blocker[];
}

/** Code that ignores its abort signal keeps its slot after its attempt has ended. */
export function countAbandoned(worker: string, window: Period, { subjects }: Evidence): number {
  return subjects
    .flatMap(({ passes }) => passes.filter(({ process }) => process === worker))
    .filter(({ executions }) =>
      executions.some((one) => one.abort && overlap({ from: findEndMs(one), to: timeOf(one.end) }, window)),
    ).length;
}

interface Payment extends Bucket {
  readonly payer: Subject;
  readonly atMs: number;
}

const paymentsByEvidence = new WeakMap<Evidence, readonly Payment[]>();

/** The starts that took tokens from a bucket, in order. */
export function listPayments(name: string, evidence: Evidence): Payment[] {
  const payments = paymentsByEvidence.get(evidence) ?? listAllPayments(evidence);
  paymentsByEvidence.set(evidence, payments);
  return payments.filter((payment) => payment.name === name);
}

function listAllPayments({ subjects }: Evidence): Payment[] {
  return subjects
    .flatMap((payer) =>
      payer.run.claims
        .filter(({ fences }) => fences.length === 1)
        .flatMap(({ from: { atMs } }) => listBuckets(payer, atMs).map((bucket) => ({ ...bucket, payer, atMs }))),
    )
    .sort((a, b) => a.atMs - b.atMs);
}

function lacksTokens(
  { subject, bucket, window }: { readonly subject: Subject; readonly bucket: Bucket; readonly window: Period },
  evidence: Evidence,
): boolean {
  const { burst, limit, periodMs } = bucket.rate;
  const payments = listPayments(bucket.name, evidence).filter(({ atMs }) => atMs <= window.to);
  // A new primary knows only the stored usage, and assumes the worst for the rest.
  const fillMs = (Math.max(burst, bucket.cost) * periodMs) / limit;
  const isKnown = (from: number, to = from) => evidence.calm.covers({ from: from - fillMs, to });
  if (!isKnown(window.from, window.to)) return true;
  let [level, levelAtMs] = [0, 0];
  const refill = (atMs: number) => Math.min(burst, level + (Math.max(0, atMs - levelAtMs) * limit) / periodMs);
  for (const { atMs, cost } of payments)
    [level, levelAtMs] = [Math.min(refill(atMs) - cost, isKnown(atMs) ? burst : 0), atMs];
  const lacksAt = (atMs: number) => levelAtMs >= atMs || refill(atMs) < Math.min(burst, bucket.cost);
  if (lacksAt(window.from)) return true;
  const recent = { from: window.from - RECHECK_MS, to: window.to };
  return evidence.subjects.some((other) => {
    const buckets = other === subject ? [] : listBuckets(other, window.from);
    const cost = buckets.find(({ name }) => name === bucket.name)?.cost;
    const waits = (period: Period) =>
      listWaits(other, evidence).some(({ due, to }) => overlap({ from: due.from, to }, period));
    if (cost === undefined || !waits(recent)) return false;
    if (lacksAt(recent.from) && [...listOtherBlockers(other, recent, evidence)].length + buckets.length > 1)
      return true;
    // Tokens may be reserved for a task that is ahead in line, and needs more or waits for another limit.
    if (!mayBeAhead(other, subject) || !waits(window)) return false;
    if (cost > bucket.cost || buckets.length > 1) return true;
    return [...listOtherBlockers(other, window, evidence)].some(leadsToReservation);
  });
}
