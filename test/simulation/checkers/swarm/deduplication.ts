/* Guarantees 6 and 7: what a submit with a deduplication key may do, and which payloads of a debounce key run. */
import type { Job, Submission } from '../../swarm/observations.ts';
import { THROTTLE_MS, toHandlerName, toUnique } from '../../swarm/options.ts';
import { listWaits } from './due.ts';
import {
  type Evidence,
  type Finding,
  findCancellation,
  findDueTime,
  findReplaced,
  findReplacementOfRetry,
  type Subject,
} from './subject.ts';
import { CLOCK_ERROR_MS, NEVER, SLACK_MS, timeOf } from './timing.ts';

/** The key of a job, and its scope. */
function toKey({ args, lineage }: Job): string | undefined {
  const scope = `${args.shards ? 'shards' : args.eachHost ? 'hosts' : 'task'} ${toHandlerName(args)}`;
  const unique = toUnique(args, lineage);
  if (args.debounceMs) return `debounce ${lineage} ${scope}`;
  return unique && `${unique.key} ${unique.scope ?? scope}`;
}

function listWithKey(job: Job, { subjects }: Evidence): Subject[] {
  const key = toKey(job);
  return key === undefined ? [] : subjects.filter((other) => other.part === undefined && toKey(other.job) === key);
}

const assignedMs = ({ assignments }: Subject) => assignments[0]?.from ?? NEVER;

const isUndone = ({ run }: Subject) => run.status?.outcome === 'cancelled' || run.status?.outcome === 'expired';

const hasFailedBy = ({ run, to }: Subject, atMs: number) => run.status?.outcome === 'failed' && to <= atMs;

/** Whether a manual retry of a common ancestor has made the later task repeat the earlier one, or has started over without it. */
function isRepeatedByRetry(earlier: Subject, later: Subject): boolean {
  const listAncestors = ({ parent }: Subject): Subject[] => (parent ? [parent, ...listAncestors(parent)] : []);
  const isSameChild = earlier.job.name === later.job.name;
  return listAncestors(later).some(
    ({ task, run, from, identity }) =>
      run.isRetry &&
      from >= earlier.from &&
      listAncestors(earlier).some((other) => other.task === task && (isSameChild || other.identity !== identity)),
  );
}

/** From when the task may count as having missed its start deadline. */
function findExpiryMs(subject: Subject, evidence: Evidence): number {
  if (subject.passes.length > 0) return NEVER;
  return findDueTime(subject, evidence).from + (subject.args.startWithinMs ?? NEVER);
}

/** The task that a submit has joined held the key, and was going to run. */
export function* checkSubmission(
  { job, pass, how, taskId, start, end }: Submission,
  evidence: Evidence,
): Generator<Finding> {
  const unique = toUnique(job.args, job.lineage);
  // A replay returns the recorded answer.
  const isFirst = !evidence.submissions.some(
    (other) =>
      pass &&
      other.pass?.taskId === pass.taskId &&
      other.job.name === job.name &&
      other.start.position < start.position,
  );
  if (how === 'created' || how === undefined || !isFirst) return;
  if (taskId === pass?.taskId)
    return how === 'joined' ? yield ['absorbed', 'its submit joined the task itself'] : undefined;
  if (unique === undefined || (how === 'refused') !== (unique.then === 'refuse'))
    return yield ['unique', `a submit was ${how}, which its options do not allow`];
  const holders = listWithKey(job, evidence).filter(({ task, from, to, run }) => {
    const untilMs = unique.forMs ? Math.max(to, from + THROTTLE_MS + SLACK_MS) : to;
    const releasedMs =
      unique.while === 'waiting' && !run.isRetry
        ? Math.min(untilMs, assignedMs(listWithKey(job, evidence).find((one) => one.run === run) as Subject))
        : untilMs;
    return task.id === taskId && from <= timeOf(end) && start.atMs <= releasedMs;
  });
  if (holders.length === 0)
    return yield ['unique', `a submit was ${how} because of ${taskId}, which did not hold its key`];
  if (holders.every((holder) => hasFailedBy(holder, start.atMs)))
    yield ['absorbed', `a submit was ${how} because of ${taskId}, which had failed`];
  const submitter = evidence.subjects.find(({ passes }) => pass && passes.includes(pass));
  const isDiscarded = ({ parent, job: { name }, to }: Subject) =>
    to <= start.atMs &&
    name === job.name &&
    parent?.task === submitter?.task &&
    parent?.identity !== submitter?.identity;
  if (holders.every(isDiscarded))
    yield ['absorbed', `a submit was ${how} because of ${taskId}, whose work a retry of its parent repeats`];
  // A task that succeeds despite its cancellation keeps its throttle.
  const isCancelled = (holder: Subject) =>
    (isUndone(holder) && holder.to <= start.atMs) ||
    ((!unique.forMs || isUndone(holder)) &&
      (evidence.calm.isLate(findCancellation(holder, evidence).to, start.atMs) ||
        holder.calls.some(
          (call) =>
            call.method === 'cancel' && !call.error && call.start.atMs >= holder.from && timeOf(call.end) <= start.atMs,
        )));
  if (holders.every(isCancelled)) yield ['absorbed', `a submit was ${how} because of ${taskId}, which was cancelled`];
  if (unique.then === 'replace' && holders.every((one) => assignedMs(one) > timeOf(end) && !one.run.isRetry))
    yield ['unique', `a submit joined ${taskId} instead of replacing it`];
}

export function* checkDeduplication(subject: Subject, evidence: Evidence): Generator<Finding> {
  const { job, run, part } = subject;
  const rivals = part === undefined ? listWithKey(job, evidence).filter(({ task }) => task !== subject.task) : [];
  const unique = toUnique(job.args, job.lineage);
  if (run.status?.error?.code === 'replaced' && part === undefined) {
    const isReplacedBy = (rival: Subject) =>
      job.args.debounceMs
        ? rival.run.start.position > (subject.task.runs[0]?.start.position ?? 0) && rival.from <= subject.to
        : unique?.then === 'replace' && rival.from <= subject.to && rival.from >= subject.from;
    if (!rivals.some(isReplacedBy)) yield ['replaced', 'was replaced, but no newer task has its key'];
    const hasStarted = subject.passes.length > 0 && findReplacementOfRetry(subject, evidence) === undefined;
    if ((!job.args.debounceMs || subject.kind === 'durable') && hasStarted)
      yield ['replaced', 'was replaced after it had started'];
  }
  if (subject.kind === 'plain' && part === undefined) yield* checkKeyTaken(subject, rivals, evidence);
  if (job.args.debounceMs) return yield* checkDebounce(subject, rivals, evidence);
  const isEnding = (rival: Subject) =>
    Math.min(findCancellation(rival, evidence).from, findExpiryMs(rival, evidence)) <= subject.from + CLOCK_ERROR_MS;
  for (const rival of rivals.filter((one) => one.run.start.position < run.start.position)) {
    const isLeaving = isEnding(rival) || rival.task === subject.parent?.task;
    const hasLeft =
      rival.to <= subject.from ||
      (unique?.while === 'waiting' && (assignedMs(rival) <= subject.from || rival.run.isRetry || run.isRetry));
    if (!hasLeft && !isLeaving)
      yield ['unique', `is unfinished together with ${rival.task.id}, which has the same key`];
    if (!unique?.while && !run.isRetry && assignedMs(rival) < subject.from && assignedMs(subject) < rival.to)
      yield ['unique', `started before ${rival.task.id}, from which it took its key, had finished`];
    const ageMs = subject.from - (rival.task.runs[0]?.start.atMs ?? rival.from);
    const endsThrottle = (one: Subject) => isEnding(one) || hasFailedBy(one, subject.from);
    if (
      unique?.forMs &&
      !run.isRetry &&
      !isLeaving &&
      !hasFailedBy(rival, subject.from) &&
      !isRepeatedByRetry(rival, subject) &&
      // The throttle follows the latest run of its task. A retried task takes it over, and may end it.
      rival === rivals.findLast(({ task, from }) => task === rival.task && from <= subject.from) &&
      !rivals.some(
        (one) => one.run.isRetry && one.from > rival.from && one.from <= subject.from && endsThrottle(one),
      ) &&
      ageMs >= 0 &&
      ageMs < THROTTLE_MS - SLACK_MS &&
      evidence.calm.covers({ from: rival.from, to: subject.from })
    )
      yield ['throttle', `was submitted ${ageMs} ms after ${rival.task.id}`];
  }
}

function* checkDebounce(subject: Subject, rivals: readonly Subject[], evidence: Evidence): Generator<Finding> {
  if (subject.run.isRetry) return;
  const newer = rivals.filter(({ run }) => !run.isRetry && run.start.position > subject.run.start.position);
  const firstMs = Math.min(NEVER, ...newer.map(({ passes }) => timeOf(passes[0]?.start)));
  // The clean-up of an older task may follow; its payload's own work may not.
  const isWork = ({ executions, calls }: Subject['passes'][number]) =>
    executions.some(
      ({ name }) => !calls.some((call) => call.name === name && (call.isCleanUp || call.instruction.args.shielded)),
    );
  if (subject.passes.some((pass) => pass.start.atMs > firstMs && isWork(pass)))
    yield ['debounce-order', 'ran after a newer payload'];
  const isSuperseded = (atMs: number) =>
    newer.some(({ from, to }) => evidence.calm.isLate(from, atMs) && atMs + SLACK_MS < to);
  for (const { cause, to } of subject.kind === 'plain' ? listWaits(subject, evidence) : []) {
    const hasRun = subject.passes.some(({ start }) => start.atMs >= to);
    if ((cause === 'backoff' || cause === 'deferral') && hasRun && isSuperseded(to))
      yield ['debounce-order', `ran after its ${cause}, although a newer payload was waiting`];
  }
  const [next] = newer;
  const isWaiting = next !== undefined && assignedMs(subject) > next.from && subject.to >= next.from;
  // A task that is already due may keep its place instead.
  if (
    isWaiting &&
    subject.passes.length > 0 &&
    next.from < subject.from + (subject.args.debounceMs ?? 0) - CLOCK_ERROR_MS &&
    findReplaced(subject, evidence) === undefined
  )
    yield ['debounce-wait', `ran, although ${next.task.id} was submitted during its wait`];
  const own = evidence.submissions.find(({ taskId, how }) => taskId === subject.task.id && how === 'created');
  const [root, index = '0'] = subject.job.name.split('+');
  const swapped = newer.find(
    ({ job }) =>
      job.lineage === '' && job.name.split('+')[0] === root && Number(job.name.split('+')[1] ?? 0) < Number(index),
  );
  if (
    own !== undefined &&
    swapped !== undefined &&
    !swapped.task.isDeleted &&
    evidence.calm.covers({ from: own.start.atMs, to: swapped.from })
  )
    yield ['debounce-order', `was stored before ${swapped.task.id}, which its client had submitted first`];
}

/** A retry is refused only while another task holds its key, or once a later one has superseded it. */
function* checkKeyTaken({ task }: Subject, rivals: readonly Subject[], { calls }: Evidence): Generator<Finding> {
  for (const { taskId, error, start, end } of calls) {
    if (taskId !== task.id || error !== 'key_taken') continue;
    const submitted = task.runs[0]?.start.position ?? NEVER;
    const isSuperseded = rivals.some(({ run, from }) => run.start.position > submitted && from <= timeOf(end));
    if (task.spec.unique?.latestOnly && isSuperseded) continue;
    if (!rivals.some(({ from, to }) => from <= timeOf(end) && (task.spec.unique?.forMs || start.atMs <= to + SLACK_MS)))
      yield ['unique', 'its retry was refused, although no other task held its key'];
  }
}
