/* Joins the stored tasks with what their handlers and clients saw. The checkers of generated tasks read only this view. */
import { UNDOING_ENTRY } from '@reeve/tasks/journal';
import type { Call, History } from '../../history.ts';
import { EPOCH_MS } from '../../runtime/process.ts';
import type { ContextCall, Execution, Job, Observations, Pass } from '../../swarm/observations.ts';
import { applyPreset, listKeys, type OptionArgs, REPLACE_WITHIN_MS, toHandlerName } from '../../swarm/options.ts';
import { findRun } from '../attempts.ts';
import type { JournalWrite } from '../journals.ts';
import type { Ledger } from '../ledger.ts';
import { groupBy } from '../limits/groups.ts';
import { isAuthorOf, isFanOut, type Run, readJob, type Task } from '../task.ts';
import { type Calm, NEVER, type Period, positionOf, timeOf } from './timing.ts';

export type Finding = [rule: string, message: string];

/** One run of a generated task. Its period lasts from its submit or retry to its final status. */
export interface Subject extends Period {
  readonly task: Task;
  readonly run: Run;
  readonly job: Job;
  readonly kind: 'plain' | 'durable' | 'fan-out';
  /** The options that apply to this task. A fan-out and its parts each get some. */
  readonly args: OptionArgs;
  readonly keys: readonly string[];
  readonly handler: string;
  /** The run of its parent that was the latest when this run began. */
  readonly parent: Subject | undefined;
  readonly children: Subject[];
  /** The shard or host, if it is a part of a fan-out. */
  readonly part: string | undefined;
  /** Runs with the same identity do the same piece of work, even under different task ids. */
  readonly identity: string;
  readonly passes: readonly Pass[];
  /** The passes that only undo its steps: at its end, or at the start of a retry that completes the undos of the last run. */
  readonly undoPasses: readonly Pass[];
  /** When its worker decided to end it, and to undo its steps first. */
  readonly undoFrom: number;
  /** The SDK calls about its task that overlap it. */
  readonly calls: readonly Call[];
  readonly journal: readonly JournalWrite[];
  readonly assignments: readonly (Period & { readonly worker: string })[];
}

/** Everything that the checkers of generated tasks know. */
export interface Evidence extends Observations {
  readonly subjects: readonly Subject[];
  readonly calls: readonly Call[];
  readonly calm: Calm;
  /** The sessions of masters. */
  readonly masters: Ledger['sessions']['masters'];
  readonly workers: readonly string[];
  /** When each worker left for good. */
  readonly departures: ReadonlyMap<string, number>;
  /** When each process was down. */
  readonly outages: readonly (Period & { readonly name: string })[];
  /** When a process stood still, so that it could not abort its attempts. */
  readonly processPauses: readonly (Period & { readonly name: string })[];
  /** When a worker began to drain, if nothing else disturbed the run. */
  readonly drain: { readonly name: string; readonly atMs: number } | undefined;
  readonly slots: number;
  readonly retainMax: number;
  /** All tasks, also those that are not generated. */
  readonly tasks: Ledger['tasks'];
  readonly hasBlobStore: boolean;
}

/** A delay counts from the submitter's clock if the submission reaches the coordinators within this time. */
const SUBMIT_LATENCY_MS = 100;

const OF_WHOLE = ['ownId', 'delayMs', 'runInMs', 'deadlineMs', 'unique', 'debounceMs', 'maxWaitMs', 'parallel'];
const OF_BOTH = ['queue', 'priority', 'startWithinMs', 'tenant', 'retain', 'shards', 'eachHost'];

export function listSubjects(ledger: Ledger, history: History, { passes }: Observations): Subject[] {
  const passesByTask = groupBy(passes, ({ taskId }) => taskId);
  const callsByTask = groupBy(history.calls, ({ taskId }) => taskId);
  const runs = [...ledger.tasks.values()].flatMap((task) => task.runs.map((run) => ({ task, run })));
  const subjects: Subject[] = [];
  for (const { task, run } of runs.sort((a, b) => a.run.start.position - b.run.start.position)) {
    const job = readJob(task);
    if (job === undefined) continue;
    const parent = subjects.findLast((other) => other.task.id === task.spec.parent);
    const kind = isFanOut(task) ? 'fan-out' : job.args.durable ? 'durable' : 'plain';
    const part = parent?.kind === 'fan-out' ? task.spec.tags?.item : undefined;
    const args = selectArgs(job.args, kind === 'fan-out' ? 'whole' : part === undefined ? 'all' : 'part');
    const calls = (callsByTask.get(task.id) ?? []).filter(
      ({ start, end }) => start.position < positionOf(run.end) && run.start.position < positionOf(end),
    );
    const draft = { task, run, job, kind, args, parent, part, calls } as const;
    const journal = ledger.journals.listWrites(task.id);
    const undoing = journal.find(
      ({ entry, commit }) =>
        entry.name === UNDOING_ENTRY &&
        !('retryRun' in (entry.value as object)) &&
        run.start.position < commit.position &&
        commit.position < positionOf(run.end),
    );
    const own = (passesByTask.get(task.id) ?? []).filter(({ fence }) => findRun(task, fence) === run);
    const isUndoing = (pass: Pass) =>
      pass.isUndoing &&
      (undoing === undefined || pass.fence > undoing.commit.zxid || pass.start.position < undoing.commit.position);
    const subject: Subject = {
      ...draft,
      ...{ from: run.start.atMs, to: timeOf(run.end), children: [], keys: listKeys(args, job.lineage) },
      handler: `${kind === 'fan-out' ? `${args.shards ? 'shards' : 'hosts'}:` : ''}${toHandlerName(job.args)}`,
      identity: identify(draft, subjects),
      passes: own.filter((pass) => !isUndoing(pass)),
      undoPasses: own.filter(isUndoing),
      undoFrom: timeOf(undoing?.commit),
      journal,
      assignments: run.claims.map(({ workerId, from, to }) => ({
        worker: ledger.sessions.hosts.get(workerId) ?? workerId,
        from: from.atMs,
        to: Math.min(timeOf(to), timeOf(run.end)),
      })),
    };
    subjects.push(subject);
    parent?.children.push(subject);
  }
  return subjects;
}

function selectArgs(args: OptionArgs, role: 'all' | 'whole' | 'part'): OptionArgs {
  const applies = (name: string) =>
    role === 'all' || OF_BOTH.includes(name) || OF_WHOLE.includes(name) === (role === 'whole');
  return Object.fromEntries(Object.entries(applyPreset(args)).filter(([name]) => applies(name)));
}

type Draft = Pick<Subject, 'task' | 'run' | 'job' | 'parent' | 'part' | 'calls'>;

export function isFreshRetry({ run, calls }: Pick<Subject, 'run' | 'calls'>): boolean {
  return calls.some(
    (call) =>
      call.method === 'retry' &&
      call.isFresh &&
      call.refusal === undefined &&
      call.start.position < run.start.position &&
      isAuthorOf(call, run),
  );
}

/** A retry resumes the work of a task, unless it is fresh. */
function identify({ task, run, job, parent, part, calls }: Draft, earlier: readonly Subject[]): string {
  const place = parent === undefined ? task.id : `${parent.identity}/${part ?? job.name}`;
  const previous = earlier.findLast(({ identity }) => identity.slice(0, identity.lastIndexOf('#')) === place);
  // A plain parent keeps no record of a child that has been deleted since its last run.
  const isForgotten =
    parent?.kind === 'plain' &&
    parent !== previous?.parent &&
    previous?.run.removed !== undefined &&
    previous.run.removed.position < run.start.position;
  const startsAgain = run.isRetry ? isFreshRetry({ run, calls }) : parent === undefined || isForgotten;
  // `checkChildUndos` decides whether the earlier child was undone.
  const followsUndo = job.hasUndo && task !== previous?.task;
  return previous === undefined || startsAgain || followsUndo ? `${place}#${run.start.zxid}` : previous.identity;
}

/** The time from which the task's delay and deadlines count at the earliest, and at the latest. A move restarts them. */
export function findDueTime(subject: Subject, evidence: Evidence): Period {
  const { run, args, calls, from } = subject;
  const rewritten = Math.max(from, ...run.specs.map(({ commit }) => commit.atMs));
  const delayMs = args.delayMs ?? args.runInMs ?? args.debounceMs ?? 0;
  // `runAt` is the submitter's time plus `runInMs`, and holds whenever the task is stored.
  const runAtMs = args.runInMs ? (subject.task.spec.submittedAt as number) + args.runInMs - EPOCH_MS : undefined;
  const afterDelay = (storedMs: number) => (runAtMs === undefined ? storedMs + delayMs : Math.max(storedMs, runAtMs));
  const started = calls.filter(({ method }) => method === 'start').map(({ start }) => Math.max(from, start.atMs));
  const earlyMs = Math.min(delayMs, SUBMIT_LATENCY_MS);
  const firstReplaced = findFirstReplaced(subject, evidence);
  // `replaceWithinMs` shortens only the delay of a task that has replaced another.
  const maxWaitMs = args.unique === 7 && firstReplaced !== subject ? REPLACE_WITHIN_MS : args.maxWaitMs;
  const capped = maxWaitMs && !run.isRetry ? Math.max(from, firstReplaced.from + maxWaitMs) : NEVER;
  const restarted = Math.min(afterDelay(rewritten), Math.max(rewritten, findStartedMs(subject, from)));
  const stamped = Math.min(from, run.start.stampedMs ?? from);
  return {
    from: Math.min(run.isRetry ? stamped : afterDelay(stamped) - earlyMs, capped - earlyMs, ...started),
    to: run.specs.length > 1 ? restarted : Math.min(restarted, capped),
  };
}

/** When a `start()` that began after `afterMs` has succeeded. */
export function findStartedMs({ calls }: Subject, afterMs: number): number {
  return timeOf(calls.find(({ method, start, error }) => method === 'start' && !error && start.atMs > afterMs)?.end);
}

/** The task that this one has replaced before it started. */
export function findReplaced(subject: Subject, evidence: Evidence): Subject | undefined {
  const { run } = subject;
  if (subject.task.spec.unique === undefined) return undefined;
  return evidence.subjects.find(
    (other) =>
      (other.run.end === run.start && other.run.status?.error?.code === 'replaced' && other.run !== run) ||
      findReplacementOfRetry(other, evidence) === subject,
  );
}

/** The task that took the key of a manual retry before its first assignment. That retry may still run to clean up. */
export function findReplacementOfRetry(subject: Subject, { subjects }: Evidence): Subject | undefined {
  const { task, run, kind, assignments } = subject;
  const hash = task.spec.unique?.hash;
  if (hash === undefined || !run.isRetry || kind === 'plain') return undefined;
  if (run.status?.outcome === 'cancelled' && run.status.error?.code !== 'replaced') return undefined;
  return subjects.find(
    (other) =>
      other.task.spec.unique?.hash === hash &&
      other.task.spec.unique.since !== undefined &&
      !other.run.isRetry &&
      other.run.start.position > run.start.position &&
      other.from <= (assignments[0]?.from ?? subject.to),
  );
}

export function findFirstReplaced(subject: Subject, evidence: Evidence): Subject {
  const replaced = findReplaced(subject, evidence);
  return replaced === undefined ? subject : findFirstReplaced(replaced, evidence);
}

/** The cancellation of a run may have begun at `from`, and was stored by `to`. Both are `NEVER` if there is none. */
export function findCancellation(subject: Subject, evidence: Evidence): Period {
  const { calls, args, parent, job, part } = subject;
  const causes: Period[] = calls
    .filter(({ method }) => method === 'cancel')
    .map(({ start, end, error, isReplayed }) => ({
      from: start.atMs,
      // A call that began before this run may have been meant for the last one.
      to: error === undefined && !isReplayed && start.atMs >= subject.from ? timeOf(end) : NEVER,
    }));
  if (args.deadlineMs) {
    const due = findDueTime(subject, evidence);
    causes.push({ from: due.from + args.deadlineMs, to: due.to + args.deadlineMs });
  }
  if (parent !== undefined && (part !== undefined || job.isAttached))
    causes.push(findInherited(subject, parent, evidence), { from: findFreshRetryMs(parent, evidence), to: NEVER });
  if (parent !== undefined && (parent.kind !== 'durable' || job.isAttached)) causes.push(findRequestedCascade(parent));
  causes.push({ from: Math.min(findLimitMs(subject), findLaterCascadeMs(subject, evidence)), to: NEVER });
  causes.push({ from: findReplacementOfRetry(subject, evidence)?.from ?? NEVER, to: NEVER });
  causes.push({ from: Math.min(findCascadeMs(subject, evidence), findDepartureMs(subject, evidence)), to: NEVER });
  return {
    from: Math.min(NEVER, ...causes.map(({ from }) => from)),
    to: Math.max(subject.from, Math.min(NEVER, ...causes.map(({ to }) => to))),
  };
}

/** When the handler reached a limit, which interrupts it as a cancellation does. */
export function findLimitMs({ passes }: Subject): number {
  return timeOf(passes.flatMap(({ calls }) => calls).find(({ instruction }) => instruction.args.tooLong)?.start);
}

/** A child is cancelled with its parent. That of a durable parent outlives every other outcome. */
function findInherited(child: Subject, parent: Subject, evidence: Evidence): Period {
  // A child that is retried by its own id after its parent's end belongs to the parent's next run.
  const owner = child.run.isRetry && parent.to < child.from ? findNextRun(parent, evidence) : parent;
  if (owner === undefined) return { from: NEVER, to: NEVER };
  const { from, to } = findCancellation(owner, evidence);
  // The retry of a fan-out takes over the parts that `force` has not reached yet.
  if (owner.kind === 'fan-out' && owner.run.status?.outcome === 'cancelled' && !findNextRun(owner, evidence))
    return { from: Math.min(from, owner.to), to: Math.min(to, owner.to) };
  const isCertain = owner.kind === 'durable' && (owner.to === NEVER || owner.run.status?.outcome === 'cancelled');
  if (isCertain) return { from: Math.min(from, owner.to), to: Math.min(to, owner.to) };
  const next = findNextRun(owner, evidence);
  const laterMs = next === undefined ? NEVER : findInherited(child, next, evidence).from;
  return { from: Math.min(from, owner.kind === 'durable' ? laterMs : owner.to), to: NEVER };
}

/** A fresh retry cancels the children that the earlier runs have left running. */
function findFreshRetryMs(parent: Subject, evidence: Evidence): number {
  const next = findNextRun(parent, evidence);
  if (next === undefined) return NEVER;
  return next.identity === parent.identity ? findFreshRetryMs(next, evidence) : next.from;
}

/** A cancellation with `cascade` also reaches the children of plain handlers, at any depth. */
function findRequestedCascade({ calls, parent, job, run, task }: Subject): Period {
  const call = calls.find(({ isCascading }) => isCascading);
  const isReached = parent !== undefined && (parent.kind !== 'durable' || job.isAttached);
  const cascade =
    call === undefined && isReached
      ? findRequestedCascade(parent)
      : { from: timeOf(call?.start), to: timeOf(call?.end) };
  // An earlier cancellation or a retry may have taken its place.
  const isOnly =
    task.runs.length === 1 && !job.args.deadlineMs && calls.every((one) => one.method !== 'cancel' || one === call);
  const passesThrough = call === undefined && run.status?.outcome === 'succeeded' && run.removed === undefined;
  const isAccepted = call?.end !== undefined && call.error === undefined && !call.isReplayed;
  return isOnly && (passesThrough || isAccepted || run.status?.error?.code === 'cancelled')
    ? cascade
    : { ...cascade, to: NEVER };
}

/** A task that has outlived one run of an ancestor is still its descendant when a later run is cancelled with `cascade`. */
function findLaterCascadeMs(subject: Subject, evidence: Evidence): number {
  const { parent, job } = subject;
  if (parent === undefined || (parent.kind === 'durable' && !job.isAttached)) return NEVER;
  const calls = listParentRuns(subject, evidence).flatMap((run) => (run.from > parent.from ? run.calls : []));
  const starts = calls.map(({ isCascading, start }) => (isCascading ? start.atMs : NEVER));
  return Math.min(findLaterCascadeMs(parent, evidence), ...starts);
}

/** From when a forced cancellation may have reached the task. */
export function findForcedMs(subject: Subject, evidence: Evidence): number {
  const { calls, part, job } = subject;
  const parents = part !== undefined || job.isAttached ? listParentRuns(subject, evidence) : [];
  return Math.min(
    findCascadeMs(subject, evidence),
    ...calls.map(({ isForced, start }) => (isForced ? start.atMs : NEVER)),
    findDepartureMs(subject, evidence),
    ...parents.map((parent) => findForcedMs(parent, evidence)),
  );
}

/** The forced cancellation of a fan-out cascades to all descendants that are not detached. */
function findCascadeMs(subject: Subject, evidence: Evidence): number {
  const times = listParentRuns(subject, evidence)
    .filter(({ kind }) => kind !== 'durable' || subject.job.isAttached)
    .map((parent) => (parent.kind === 'fan-out' ? findForcedMs : findCascadeMs)(parent, evidence));
  return Math.min(NEVER, ...times);
}

/** A broadcast forces the cancellation of a part whose host has left, or has been down for longer than `startWithin`. */
function findDepartureMs(subject: Subject, { departures, outages }: Evidence): number {
  const { args, part, task } = subject;
  if (!args.eachHost || part === undefined) return NEVER;
  const { startWithinMs = NEVER } = task.spec;
  const long = outages.filter(({ name, from, to }) => name === part && to > subject.from && to - from > startWithinMs);
  return Math.min(departures.get(part) ?? NEVER, ...long.map(({ from }) => from));
}

function listParentRuns({ parent }: Subject, { subjects }: Evidence): Subject[] {
  return parent === undefined ? [] : subjects.filter(({ task }) => task === parent.task);
}

function findNextRun({ task, from }: Subject, { subjects }: Evidence): Subject | undefined {
  return subjects.find((other) => other.task === task && other.from > from);
}

/** The period in which the pass held its task and had not ended. */
export function findPeriod(pass: Pick<Pass, 'start' | 'end' | 'fence'>, { run, to }: Subject): Period {
  const claim = run.claims.findLast(({ fences }) => fences.includes(pass.fence));
  return { from: pass.start.atMs, to: Math.min(timeOf(pass.end), timeOf(claim?.to), to) };
}

/** The passes of all runs that do the same work. */
export function listPassesOfWork({ identity }: Subject, { subjects }: Evidence): Pass[] {
  return subjects.flatMap((other) => (other.identity === identity ? other.passes : []));
}

/** The executions of `undo` functions. */
export function listUndos(passes: readonly Pass[]): readonly Execution[] {
  return passes.flatMap(({ executions }) => executions).filter(({ undoes }) => undoes !== undefined);
}

/** The manual retry that has begun the run. */
export function findRetry({ calls, run }: Subject): Call | undefined {
  return calls.findLast(
    (call) =>
      call.method === 'retry' && !call.refusal && call.start.position < run.start.position && isAuthorOf(call, run),
  );
}

/** The last run before this one in which the handler did the same work. */
export function findPreviousRun({ identity, from }: Subject, { subjects }: Evidence): Subject | undefined {
  return subjects.findLast((other) => other.identity === identity && other.from < from && other.passes.length > 0);
}

/** Whether the call was still open when its handler threw. A final error interrupts such calls. */
export function outlastsError({ end }: Pick<ContextCall, 'end'>, pass: Pass): boolean {
  return pass.error !== undefined && positionOf(pass.end) < positionOf(end);
}
