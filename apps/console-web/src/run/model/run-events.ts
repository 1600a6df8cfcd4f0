import type { WorkflowReport } from '@reeve/console/answers';
import type { TaskChildren } from '@reeve/console/run-answers';
import type { BlobReference, FailedTry, PendingSignal, TaskReport } from '@reeve/sdk';
import {
  type JournalEntry,
  listEntryReleases,
  listUndoneSteps,
  parseChildEntryName,
  toStepLabel,
} from '@reeve/tasks/journal';
import { isSuspended, numberAttempt, splitAttempts } from '@reeve/tasks/resumptions';
import { HISTORY_MAX, type StepTry } from '@reeve/tasks/task';
import { durationText } from '../../components/text/format.ts';
import { type Status, type StatusFields, statusOf } from '../../data/task-status.ts';

/** A period of time. Without `to`, it is still going on. */
export interface Period {
  readonly from: number;
  readonly to?: number | undefined;
}

/** The response of `GET /tasks/{id}/steps`. */
export interface Journal {
  readonly steps: readonly JournalEntry[];
  readonly signals: readonly PendingSignal[];
}

/** A task with everything that its timeline shows. The other parts arrive after the task. */
export interface Run {
  readonly task: TaskReport;
  readonly journal: Journal | undefined;
  readonly family: TaskChildren | undefined;
  readonly workflow: WorkflowReport | undefined;
}

/** A finished try of a step. */
export interface Try extends Pick<StepTry, 'waitedMs' | 'log'> {
  readonly number: number;
  readonly from: number;
  readonly to: number;
  readonly failure?: FailedTry;
}

/** One row of a task's timeline. */
export interface RunEvent extends Period {
  readonly key: string;
  readonly kind: 'wait' | 'attempt' | JournalEntry['kind'];
  readonly name: string;
  readonly status: Status;
  /** Replaces the name of the status. Empty for a wait that is over. */
  readonly word?: string;
  readonly note?: string | undefined;
  /** When a pending wait ends. */
  readonly until?: number | undefined;
  /** Where and why an attempt ran. */
  readonly origin?: string;
  /** A step's result or a signal's payload. */
  readonly value?: unknown;
  /** Replaces a large `value`. */
  readonly blob?: BlobReference | undefined;
  /** The name of its journal entry. */
  readonly entryName?: string;
  readonly error?: JournalEntry['error'];
  /** Absent if the step had one try, about which nothing more is recorded. */
  readonly tries?: readonly Try[] | undefined;
  /** The start of a step's current try, which is not among `tries` until it ends. */
  readonly runningSince?: number;
  /** The keys whose limits the step is waiting for. */
  readonly limitKeys?: readonly string[];
}

/** Returns the earliest start of the next attempt. */
export function earliestStart({ spec, retry }: TaskReport): number {
  return Math.max(spec.notBefore, retry?.notBefore ?? 0);
}

function countAttempts({ status, assignment, retry }: TaskReport): number {
  return status?.attempts ?? assignment?.attempt ?? retry?.attempts ?? 0;
}

export function toStatusFields(task: TaskReport): StatusFields {
  const suspended =
    task.retry?.suspended === undefined
      ? {}
      : { suspended: true as const, signals: [...(task.retry.suspended.signals ?? [])] };
  return { state: task.state, attempts: countAttempts(task), notBefore: earliestStart(task), ...suspended };
}

/** Returns when the current run began: at the submission, or at the last manual retry. */
export function runStart({ spec, retried }: TaskReport): number {
  return retried?.at ?? spec.submittedAt;
}

/** Returns when the running or suspended attempt started. A resumption continues the attempt before it. */
function attemptStart({ assignment, retry }: TaskReport): number | undefined {
  return retry?.startedAt ?? assignment?.since;
}

/** Returns the journal entries that the user's code made. */
export function userSteps(journal: Journal | undefined): readonly JournalEntry[] {
  return (
    journal?.steps.filter(
      ({ name, undoes }) =>
        undoes !== undefined || !name.startsWith('reeve:') || parseChildEntryName(name) !== undefined,
    ) ?? []
  );
}

/** Lists a task's waits, attempts, steps and signals by start time. */
export function listEvents(task: TaskReport, journal: Journal | undefined, now: number): readonly RunEvent[] {
  const undone = listUndoneSteps(userSteps(journal));
  const recorded = userSteps(journal).map((entry): RunEvent => {
    const event = toStepEvent(entry, task.status?.finishedAt, now);
    if (undone.has(entry.name)) return { ...event, status: 'cancelled', word: 'undone' };
    const isSubmit = entry.state === 'succeeded' && parseChildEntryName(entry.name) !== undefined;
    return isSubmit ? { ...event, word: 'submitted' } : event;
  });
  const steps = withLimitWaits(withRunningSteps(recorded, task), task);
  const signals = (journal?.signals ?? []).map(toSignalEvent);
  const all = [...listFirstWaits(task, now), ...listAttempts(task), ...listRetryWait(task, now), ...steps, ...signals];
  return all.sort((a, b) => a.from - b.from);
}

/** Adds the steps that the worker reports as running. That report may lag behind the journal. */
function withRunningSteps(recorded: readonly RunEvent[], { runningSteps = [] }: TaskReport): readonly RunEvent[] {
  const events = new Map(recorded.map((event) => [event.key, event]));
  for (const { name, startedAt } of runningSteps) {
    const key = `step ${name}`;
    const known = events.get(key) ?? { key, kind: 'step', name: toStepLabel(name), from: startedAt, status: 'running' };
    const hasEnded = known.to !== undefined || known.tries?.some(({ from }) => from >= startedAt) === true;
    if (!hasEnded)
      events.set(key, { ...known, status: 'running', word: 'running', until: undefined, runningSince: startedAt });
  }
  return [...events.values()];
}

/** Adds the steps for whose limits the task is suspended. Before its first try, a step has no entry. */
function withLimitWaits(recorded: readonly RunEvent[], task: TaskReport): readonly RunEvent[] {
  const events = new Map(recorded.map((event) => [event.key, event]));
  for (const { step, keys, since } of (isSuspended(task) && task.retry?.suspended?.steps) || []) {
    const key = `step ${step}`;
    const known = events.get(key) ?? { key, kind: 'step', name: toStepLabel(step), from: since };
    const note = `waits for the limits of ${keys.join(', ')}`;
    events.set(key, { ...known, status: 'waiting', to: undefined, until: undefined, note, limitKeys: keys });
  }
  return [...events.values()];
}

/** The delay and the time in the queue before the first attempt. */
function listFirstWaits(task: TaskReport, now: number): readonly RunEvent[] {
  const { spec, status, attempts } = task;
  const first =
    splitAttempts(task).attempts === 1 && attempts.length === 0
      ? attemptStart(task)
      : attempts.find((one) => numberAttempt(task, one.attempt) === 1)?.startedAt;
  const hasStarted = countAttempts(task) > 0;
  const end = hasStarted ? first : status?.finishedAt;
  const from = runStart(task);
  const dueAt = Math.max(from, spec.notBefore);
  const waits: RunEvent[] = [];
  const add = (name: string, phase: Status, period: Period) =>
    waits.push({
      key: name,
      kind: 'wait',
      name,
      status: phase,
      ...period,
      ...(period.to !== undefined && { word: '' }),
    });
  const isDelayed = !hasStarted && dueAt > (end ?? now);
  if (dueAt > from) add('Delay', 'delayed', { from, to: isDelayed ? end : Math.min(dueAt, end ?? dueAt) });
  // The start of the first attempt is unknown if that attempt was lost, or dropped from the history.
  if (!isDelayed && (!hasStarted || first !== undefined))
    add('In queue', 'ready', { from: Math.min(dueAt, end ?? dueAt), to: end });
  return waits;
}

const ATTEMPT_STATUSES: ReadonlyMap<string, Status> = new Map([
  ['succeeded', 'succeeded'],
  ['cancelled', 'cancelled'],
  ['replaced', 'cancelled'],
  ['worker_lost', 'lost'],
  ['deferred', 'delayed'],
]);

function listAttempts(task: TaskReport): readonly RunEvent[] {
  const { attempts, assignment } = task;
  // The history omits attempts that ended in a suspension, and drops the oldest when it is full.
  const explainGap = (attempt: number) => {
    if (attempt === 1 || attempts.some((one) => one.attempt === attempt - 1)) return '';
    return attempts.length >= HISTORY_MAX && attempts[0]?.attempt === attempt ? '(oldest on record) ' : 'resumed ';
  };
  const named = (attempt: number, workerId: string) => ({
    key: `attempt ${attempt}`,
    kind: 'attempt' as const,
    name: `Attempt ${numberAttempt(task, attempt)}`,
    origin: `${explainGap(attempt)}on ${workerId}`,
  });
  const finished = attempts.map(({ attempt, workerId, startedAt, endedAt, code, message }) => ({
    ...named(attempt, workerId),
    status: ATTEMPT_STATUSES.get(code) ?? 'failed',
    ...((code === 'deferred' || code === 'timed_out') && { word: code.replace('_', ' ') }),
    from: startedAt ?? endedAt,
    to: endedAt,
    note: message,
  }));
  if (assignment === undefined) return finished;
  const { attempt, since, workerId } = assignment;
  return [...finished, { ...named(attempt, workerId), status: 'running', from: attemptStart(task) ?? since }];
}

function listRetryWait(task: TaskReport, now: number): readonly RunEvent[] {
  const last = task.attempts.at(-1);
  if (statusOf(toStatusFields(task), now) !== 'retrying' || last === undefined) return [];
  const dueAt = earliestStart(task);
  const until = dueAt > now ? dueAt : undefined;
  return [{ key: 'backoff', kind: 'wait', name: 'Backoff', status: 'retrying', from: last.endedAt, until }];
}

/** Returns the periods in which a step ran, if it has recorded tries. */
export function listTryPeriods({ tries, runningSince }: RunEvent): readonly Period[] | undefined {
  return tries && runningSince !== undefined ? [...tries, { from: runningSince }] : tries;
}

function listTries(entry: JournalEntry): readonly Try[] | undefined {
  const { state, failedTries = [], failures = 0, startedAt, finishedAt } = entry;
  // After a manual retry, the failed tries are those of an earlier run.
  const { lastTry = failedTries.length > 0 ? { startedAt } : undefined } = entry;
  const toTry = ({ startedAt: from, waitedMs, log }: StepTry) => ({
    from,
    ...(waitedMs !== undefined && { waitedMs }),
    ...(log !== undefined && { log }),
  });
  const tries: Try[] = failedTries.map((one) => ({
    ...toTry(one),
    number: one.attempt,
    to: one.finishedAt,
    failure: one,
  }));
  if (state === 'succeeded' && lastTry !== undefined)
    tries.push({ ...toTry(lastTry), number: failures + 1, to: finishedAt ?? lastTry.startedAt });
  return tries.length === 0 ? undefined : tries;
}

function describeTries(failures: number, tries: readonly Try[]): string | undefined {
  const waitedMs = tries.reduce((sum, { waitedMs = 0 }) => sum + waitedMs, 0);
  const parts = [
    failures > 0 && `${failures} failed ${failures === 1 ? 'try' : 'tries'}`,
    waitedMs > 0 && `waited ${durationText(waitedMs)} for its limits`,
  ];
  return parts.filter(Boolean).join(', ') || undefined;
}

/** @param taskFinishedAt when the task finished, which ends the waits that were still pending */
export function toStepEvent(entry: JournalEntry, taskFinishedAt: number | undefined, now = 0): RunEvent {
  const { name, kind, state, startedAt, finishedAt, error, signal, failures = 0 } = entry;
  const label = toStepLabel(name);
  const tries = listTries(entry);
  const releases = listEntryReleases(entry);
  // A step that was suspended for its limits began to wait before `startedAt`. Tries of earlier runs do not count.
  const first = tries?.find(({ from }) => from >= startedAt);
  const event = {
    key: `step ${name}`,
    kind,
    name: label,
    entryName: name,
    from: first === undefined ? startedAt : Math.min(startedAt, first.from - (first.waitedMs ?? 0)),
    to: finishedAt ?? startedAt,
    error,
    tries,
    ...(releases.length > 0 && { origin: `on release ${releases.join(', then ')}` }),
  };
  if (state === 'failed')
    return { ...event, status: error?.code === 'aborted' ? 'cancelled' : 'failed', note: error?.message };
  if (state === 'pending') return { ...event, ...describePending(entry, taskFinishedAt, now) };
  if (kind !== 'signal')
    return {
      ...event,
      status: 'succeeded',
      value: entry.value,
      blob: entry.valueBlob,
      note: describeTries(failures, tries ?? []),
    };
  if (signal === undefined) return { ...event, status: 'expired', word: 'timed out' };
  return {
    ...event,
    status: 'succeeded',
    word: 'received',
    value: signal.payload,
    blob: signal.payloadBlob,
    note: describeSignal(signal),
  };
}

function describePending(
  { kind, wakeAt, signals = [], error, closed, startedAt }: JournalEntry,
  taskFinishedAt: number | undefined,
  now: number,
): Pick<RunEvent, 'status' | 'word' | 'to' | 'until' | 'note'> {
  if (closed) return { status: 'cancelled', word: 'closed', to: startedAt };
  // The end of a sleep is not recorded.
  if (kind === 'sleep' && wakeAt !== undefined && wakeAt <= (taskFinishedAt ?? now))
    return { status: 'succeeded', to: wakeAt };
  if (taskFinishedAt !== undefined) return { status: 'cancelled', word: 'abandoned', to: taskFinishedAt };
  const open = { to: undefined, until: wakeAt };
  if (kind === 'step' && error === undefined) return { ...open, status: 'running', word: 'pending' };
  if (kind === 'step') return { ...open, status: 'retrying', note: error?.message };
  return { ...open, status: 'sleeping', note: kind === 'signal' ? `waits for ${signals.join(' or ')}` : undefined };
}

function toSignalEvent(signal: PendingSignal, position: number): RunEvent {
  const { name, sentAt, payload } = signal;
  const event = {
    key: `signal ${position}`,
    kind: 'signal',
    name,
    from: sentAt,
    to: sentAt,
    value: payload,
    blob: signal.payloadBlob,
  } as const;
  return { ...event, status: 'ready', word: 'buffered', note: `${describeSignal(signal)}, not consumed yet` };
}

function describeSignal({ name, by }: Pick<PendingSignal, 'name' | 'by'>): string {
  return by === undefined ? name : `${name} from ${by}`;
}
