import type { JournalEntry, ReceivedSignal, SignalRecord } from '../records/task.ts';

/** A signal wait that a signal with the `wait` option can answer. Times are milliseconds since the epoch. */
export interface OpenWait {
  /** The name of the wait, or of the workflow's step. In a nested workflow it is a path, such as `review[2]/approve`. */
  readonly name: string;
  /** The signal names that it accepts. */
  readonly signals: readonly string[];
  readonly startedAt: number;
  readonly timeoutAt?: number;
}

/**
 * The wait that a signal answers: its name, or an `OpenWait`. A restart or a manual retry can open another wait under the
 * same name, which only the name would answer too.
 */
export type WaitReference = string | Pick<OpenWait, 'name' | 'startedAt'>;

/** Changes how a signal wait is decided. */
export interface WaitTerms {
  /** The names of the signals without a `wait` that it takes. Default: all its names. */
  readonly accepts?: readonly string[] | undefined;
  /** Ends the wait. This entry is recorded unless the wait has an answer. */
  readonly otherwise?: JournalEntry | undefined;
  /** Set for the step of a workflow: the earliest run whose signals it takes, or -1 if no step has run in front of it. */
  readonly sinceRun?: number | undefined;
}

/** A pending signal, and when it was sent. */
interface Candidate {
  readonly record: ReceivedSignal;
  readonly sentAt: number;
}

interface WaitFacts<Signal> extends Pick<WaitTerms, 'otherwise'> {
  /** The signal that was sent to this wait. */
  readonly answer: Signal | undefined;
  /** The other signals that the wait accepts, oldest first. */
  readonly signals: readonly Signal[];
  readonly now: number;
}

/** Whether the entry is a signal wait that its handler still listens to. */
export function isOpenWait({ kind, state, closed }: JournalEntry): boolean {
  return kind === 'signal' && state === 'pending' && closed === undefined;
}

export function toClosed({ order: _, ...entry }: JournalEntry): JournalEntry {
  return { ...entry, closed: true };
}

/**
 * Returns the entry to record for a signal wait, or undefined if it continues. An answer always wins, because its sender's
 * call has resolved. Any other signal wins only if it was sent before the timeout.
 */
export function decideWait<Signal extends Candidate>(
  entry: JournalEntry,
  { answer, signals: [oldest], now, otherwise }: WaitFacts<Signal>,
): { readonly decided: JournalEntry; readonly consumed?: Signal } | undefined {
  const { wakeAt = Number.POSITIVE_INFINITY } = entry;
  if (answer === undefined && otherwise !== undefined) return { decided: otherwise };
  const { closed: _, ...open } = entry;
  const decided = { ...open, state: 'succeeded', finishedAt: now } as const;
  const consumed = answer ?? (oldest !== undefined && oldest.sentAt < wakeAt ? oldest : undefined);
  // Without a timely signal, the wait times out. A signal sent after `wakeAt` proves that, even if this worker's clock
  // is behind.
  if (consumed === undefined) return oldest === undefined && now < wakeAt ? undefined : { decided };
  const { submittedAt: _task, run: _run, wait: _wait, sentIn: _sentIn, ...signal } = consumed.record as SignalRecord;
  return { decided: { ...decided, signal, ...(answer && { answered: true }) }, consumed };
}
