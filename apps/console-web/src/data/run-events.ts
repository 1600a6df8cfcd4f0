import type { BlobReference, TaskReport } from '@reeve/sdk';
import { type JournalEntry, listUndoneSteps, parseChildEntryName, toStepLabel } from '@reeve/tasks/journal';
import { numberAttempt, splitAttempts } from '@reeve/tasks/resumptions';
import { HISTORY_MAX } from '@reeve/tasks/task';
import { sizeText } from '../components/text/format.ts';
import { type Status, type StatusFields, statusOf } from './task-status.ts';

/** A period of time. Without `to`, it is still going on. */
export interface Period {
  readonly from: number;
  readonly to?: number | undefined;
}

/** A signal that the task has not consumed yet. */
interface PendingSignal {
  readonly name: string;
  readonly payload?: unknown;
  readonly payloadBlob?: BlobReference | undefined;
  readonly by?: string | undefined;
  readonly sentAt: number;
}

/** The response of `GET /tasks/{id}/steps`. */
export interface Journal {
  readonly steps: readonly JournalEntry[];
  readonly signals: readonly PendingSignal[];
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
  readonly error?: JournalEntry['error'];
  readonly failedTries?: JournalEntry['failedTries'];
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
  const steps = userSteps(journal).map((entry): RunEvent => {
    const event = toStepEvent(entry, task.status?.finishedAt);
    return undone.has(entry.name) ? { ...event, status: 'cancelled', word: 'undone' } : event;
  });
  const signals = (journal?.signals ?? []).map(toSignalEvent);
  const all = [...listFirstWaits(task, now), ...listAttempts(task), ...listRetryWait(task, now), ...steps, ...signals];
  return all.sort((a, b) => a.from - b.from);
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

/** @param taskFinishedAt when the task finished, which ends the waits that were still pending */
export function toStepEvent(entry: JournalEntry, taskFinishedAt: number | undefined): RunEvent {
  const { name, kind, state, startedAt, finishedAt, error, failedTries, signal, failures = 0 } = entry;
  const label = entry.cleanUp && entry.undoes === undefined ? `${toStepLabel(name)} (clean-up)` : toStepLabel(name);
  const tries = failures === 0 ? undefined : `${failures} failed ${failures === 1 ? 'try' : 'tries'}`;
  const event = {
    key: `step ${name}`,
    kind,
    name: label,
    from: startedAt,
    to: finishedAt ?? startedAt,
    error,
    failedTries,
    ...(entry.release !== undefined && { origin: `on release ${entry.release}` }),
  };
  if (state === 'failed')
    return { ...event, status: error?.code === 'aborted' ? 'cancelled' : 'failed', note: error?.message };
  if (state === 'pending') return { ...event, ...describePending(entry, taskFinishedAt) };
  if (kind !== 'signal')
    return { ...event, status: 'succeeded', value: describeBlob(entry.valueBlob) ?? entry.value, note: tries };
  if (signal === undefined) return { ...event, status: 'expired', word: 'timed out' };
  return {
    ...event,
    status: 'succeeded',
    word: 'received',
    value: describeBlob(signal.payloadBlob) ?? signal.payload,
    note: describeSignal(signal),
  };
}

function describePending(
  { kind, wakeAt, signals = [], error, closed, startedAt }: JournalEntry,
  taskFinishedAt: number | undefined,
): Pick<RunEvent, 'status' | 'word' | 'to' | 'until' | 'note'> {
  if (closed) return { status: 'cancelled', word: 'closed', to: startedAt };
  if (taskFinishedAt !== undefined) {
    const hasElapsed = kind === 'sleep' && wakeAt !== undefined && wakeAt <= taskFinishedAt;
    return hasElapsed
      ? { status: 'succeeded', to: wakeAt }
      : { status: 'cancelled', word: 'abandoned', to: taskFinishedAt };
  }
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
    value: describeBlob(signal.payloadBlob) ?? payload,
  } as const;
  return { ...event, status: 'ready', word: 'buffered', note: `${describeSignal(signal)}, not consumed yet` };
}

function describeSignal({ name, by }: Pick<PendingSignal, 'name' | 'by'>): string {
  return by === undefined ? name : `${name} from ${by}`;
}

function describeBlob(blob: BlobReference | undefined): string | undefined {
  return blob && `(${sizeText(blob.bytes)}) ${blob.preview}…`;
}
