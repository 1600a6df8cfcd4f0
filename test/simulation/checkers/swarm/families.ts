/* Parents and their children: shards, broadcasts, retries and retention. */
import type { HostResults } from '@reeve/sdk';
import { isDeadlocked } from './deadlocks.ts';
import {
  type Evidence,
  type Finding,
  findCancellation,
  findPreviousRun,
  findRetry,
  listUndos,
  type Subject,
} from './subject.ts';
import { formatMs, NEVER, overlap, type Period, positionOf, SLACK_MS, timeOf } from './timing.ts';

export function* checkFamily(subject: Subject, evidence: Evidence): Generator<Finding> {
  if (subject.kind === 'fan-out') yield* checkFanOut(subject, evidence);
  if (subject.kind !== 'fan-out' && subject.run.isRetry) yield* checkChildrenRetried(subject, evidence);
  if (subject.kind === 'fan-out' && !subject.run.isRetry) yield* checkFanOutPace(subject, evidence);
  if (subject.run === subject.task.runs[0]) yield* checkRefusedRetries(subject, evidence);
  if (subject.run.isRetry) yield* checkChildrenRenewed(subject, evidence);
  const { parent, run, task, job, part } = subject;
  if (parent === undefined) return;
  const inherited = job.args.tenant ? `tenant-${job.args.tenant}` : parent.task.spec.fairnessKey;
  if (task.spec.fairnessKey !== inherited)
    yield ['children', `has the tenant ${task.spec.fairnessKey} instead of ${inherited}`];
  if (parent.task.spec.tags?.customer !== undefined && task.spec.tags?.customer === undefined)
    yield ['children', 'lacks the tags of its parent'];
  if (part !== undefined && task.spec.priority !== parent.task.spec.priority)
    yield ['fan-out', 'has another priority than the whole'];
  const previous = evidence.subjects.findLast((other) => other.task === task && other.from < subject.from);
  if (previous === undefined || !run.isRetry || part !== undefined) return;
  const isDetached = parent.kind === 'durable' && !job.isAttached && !job.hasUndo;
  if (isDetached && !mayReopenDetached(previous, parent, evidence))
    yield ['child-revived', 'was retried with its parent, although it is detached'];
  if (previous.parent?.identity !== parent.identity)
    yield ['child-revived', 'was retried with its parent, although a fresh retry had discarded it'];
  const { outcome, error } = previous.run.status ?? {};
  const isByHandler = previous.calls.some(({ isByParent, end }) => isByParent && timeOf(end) <= previous.to);
  const isAlone =
    findCancellation(parent, evidence).from > previous.to &&
    parent.to > previous.to &&
    !previous.args.deadlineMs &&
    previous.calls.every(({ method, isByParent }) => method !== 'cancel' || isByParent);
  if (
    outcome === 'succeeded' ||
    error?.code === 'replaced' ||
    (outcome === 'cancelled' && isByHandler && isAlone && !mayReopenDetached(previous, parent, evidence))
  )
    yield ['child-revived', `was retried with its parent after it had ended as ${error?.code ?? outcome}`];
}

/** Whether the operator has asked for caught failures, or a wait of the parent for the child has failed. */
function mayReopenDetached(child: Subject, parent: Subject, evidence: Evidence): boolean {
  const { calls = [] } = findPreviousRun(parent, evidence)?.passes.at(-1) ?? {};
  const hasFailedWait = calls.some(
    ({ taskIds, error }) => error?.cause !== undefined && taskIds?.includes(child.task.id),
  );
  return parent.kind === 'plain' || findRetry(parent)?.repeatsCaught === true || hasFailedWait;
}

/** A retry resumes the children whose failure has ended the last run, or that its end has stopped. One behind an undone step waits for its submit. */
function* checkChildrenRetried(subject: Subject, evidence: Evidence): Generator<Finding> {
  const previous = findPreviousRun(subject, evidence);
  const final = previous?.passes.at(-1);
  if (previous === undefined || final === undefined) return;
  const undone = listUndos(previous.undoPasses).map(({ undoes }) => undoes?.step);
  const cut = Math.min(
    ...final.calls.map(({ name, value, end }) => (value && undone.includes(name) ? positionOf(end) : NEVER)),
  );
  for (const child of previous.children.filter(({ part }) => part === undefined)) {
    const { task, job, run } = child;
    const findSubmit = (passes: Subject['passes']) =>
      evidence.submissions.find((one) => one.pass && passes.includes(one.pass) && one.job.name === job.name);
    const next = task.runs[task.runs.indexOf(run) + 1];
    const isEarly =
      next?.isRetry &&
      next.start.atMs >= subject.from &&
      next.start.atMs < Math.min(subject.to, timeOf(findSubmit(subject.passes)?.start));
    if (isEarly && cut < (findSubmit([final])?.start.position ?? 0))
      yield ['child-early', `its child ${task.id} was retried before the handler had submitted it again`];
    const seen = subject.passes.flatMap(({ calls }) => calls).find(({ error }) => error?.cause === task.id);
    if (seen === undefined || positionOf(next?.start) < positionOf(seen.end) || task.isDeleted) continue;
    const { outcome, cancellation, error } = run.status ?? {};
    const isWithParent =
      previous.run.status?.outcome === 'cancelled' && cancellation?.reason?.includes(subject.task.id);
    const isNamed = final.error?.cause === task.id && evidence.calm.covers(previous);
    const isDue = child.to <= previous.to && (subject.kind === 'plain' || isNamed || findRetry(subject)?.repeatsCaught);
    if (
      (isWithParent || isDue) &&
      error?.code !== 'replaced' &&
      !needsTakenKey({ children: [child] }, subject, evidence)
    )
      yield ['child-not-retried', `was retried without its child ${task.id}, which ended as ${outcome}`];
  }
}

/** A retry is refused only if a task was deleted, or if it would resume one that has failed with `step_changed`. */
function* checkRefusedRetries({ task }: Subject, { calls, subjects }: Evidence): Generator<Finding> {
  if (!calls.some(({ taskId, error }) => taskId === task.id && error === 'task_not_resumable')) return;
  const isDeleted = ({ task: { isDeleted, runs } }: Subject) =>
    isDeleted || runs.slice(1).some(({ isRetry }) => !isRetry);
  const isWithin = (one: Subject | undefined): boolean =>
    one !== undefined && (one.task === task || isWithin(one.parent));
  const isDoomed = (one: Subject) => one.run.status?.error?.code === 'step_changed' && isWithin(one);
  if (!subjects.some(isDeleted) && !subjects.some(isDoomed))
    yield ['retry', 'its retry was refused with task_not_resumable, although it could resume'];
}

/** A retry is refused while another task holds the deduplication key of a descendant that it has to retry. */
function needsTakenKey({ children }: Pick<Subject, 'children'>, period: Period, evidence: Evidence): boolean {
  const isTaken = ({ task }: Subject) =>
    task.spec.unique !== undefined &&
    evidence.subjects.some(
      (other) =>
        other.task !== task && other.task.spec.unique?.hash === task.spec.unique?.hash && overlap(other, period),
    );
  return children.some(
    (child) => child.run.status?.outcome !== 'succeeded' && (isTaken(child) || needsTakenKey(child, period, evidence)),
  );
}

function* checkFanOut(whole: Subject, evidence: Evidence): Generator<Finding> {
  const { args, run, children, identity } = whole;
  const fail = (message: string): Finding => ['fan-out', message];
  const first = evidence.subjects.find((other) => other.identity === identity) ?? whole;
  // A submit that is repeated after retention has deleted the task finds the parts that are left.
  const isOwner = (parent?: Subject) =>
    parent?.identity === identity || (!first.run.isRetry && parent?.task === whole.task);
  const parts = evidence.subjects.filter(({ parent, from }) => isOwner(parent) && from <= whole.to);
  const latest = new Map(parts.map((part) => [part.part, part]));
  for (const { from } of children) {
    const open = children.filter((other) => other.from <= from && from < other.to).length;
    if (open > (args.parallel ?? open)) yield fail(`has ${open} unfinished parts, and allows ${args.parallel}`);
  }
  const { outcome, result, error } = run.status ?? {};
  if (outcome !== 'succeeded' && outcome !== 'failed') return;
  if (error?.message.includes('Deadlock') && isDeadlocked(whole, whole.to, evidence)) return;
  if (children.some(({ to }) => to > whole.to)) yield fail(`ended as ${outcome} while a part was unfinished`);
  const expected = args.shards ?? (whole.job.args.pinned ? 1 : evidence.workers.length);
  // A broadcast lists its hosts when it first starts.
  const isCertain = args.shards !== undefined || evidence.calm.covers({ from: first.from, to: whole.to });
  if (!isCertain || (args.eachHost && [...evidence.departures.values()].some((atMs) => atMs < whole.to))) return;
  if (latest.size !== expected)
    return yield fail(`ended as ${outcome} with ${latest.size} of ${expected} parts: ${error?.message}`);
  const failed = [...latest.values()].filter((part) => part.run.status?.outcome !== 'succeeded');
  if ((outcome === 'succeeded') !== (failed.length === 0))
    yield fail(`ended as ${outcome} with ${failed.length} failed parts: ${error?.message}`);
  if (run.isRetry && failed.some((part) => part.to < whole.from && !needsTakenKey(part, whole, evidence)))
    yield fail('a retry did not run a part that had failed');
  for (const [host = '', part] of args.eachHost && outcome === 'failed' ? latest : []) {
    const listed = error?.hosts?.[host]?.outcome;
    if (!run.isRetry && listed !== part.run.status?.outcome) yield fail(`lists the outcome ${listed} for ${host}`);
  }
  for (const [name = '', part] of outcome === 'succeeded' ? latest : []) {
    const listed = args.shards ? (result as unknown[])[Number(name)] : (result as HostResults<unknown>)[name];
    const value = args.shards ? listed : (listed as { result?: unknown } | undefined)?.result;
    if (value !== part.run.status?.result) yield fail(`lists "${value}" for part ${name}, which is not its result`);
  }
}

/** A fan-out that has a worker submits each part as soon as `parallel` allows, and ends with its last part. */
function* checkFanOutPace(whole: Subject, evidence: Evidence): Generator<Finding> {
  const { args, children, assignments, task } = whole;
  const isBusy = (window: Period) => {
    const open = children.filter((part) => overlap(part, window)).length;
    return open >= (children.some(({ from }) => from > window.to) ? (args.parallel ?? NEVER) : 1);
  };
  const cancelledMs = findCancellation(whole, evidence).to;
  for (const { from, part } of children.filter(({ run }) => !run.isRetry)) {
    const earlier = children.filter(
      (other) => other.to < from && other.run.status?.cancellation?.reason?.includes(task.id),
    );
    if (from < whole.to && from > cancelledMs && earlier.length >= (args.parallel ?? NEVER))
      yield ['fan-out', `submitted part ${part} after its cancellation`];
  }
  for (const held of task.runs[0] === whole.run ? assignments : []) {
    const idle = evidence.calm.findWindow(held, SLACK_MS, isBusy);
    if (idle !== undefined) yield ['fan-out', `neither submitted a part nor ended from ${formatMs(idle.from)} on`];
  }
}

/** A fresh retry submits new children. */
function* checkChildrenRenewed({ passes, identity }: Subject, { submissions, subjects }: Evidence): Generator<Finding> {
  const firstMs = subjects.find((other) => other.identity === identity)?.from ?? 0;
  for (const { pass, how, taskId } of submissions) {
    if (pass === undefined || how !== 'created' || !passes.includes(pass)) continue;
    if (subjects.some(({ task, from }) => task.id === taskId && from < firstMs))
      yield ['children', `got ${taskId}, a child of an earlier run`];
  }
}
