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
 * same name. The name answers that one too, unless a retry has discarded the earlier request.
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

/**
 * Names the waits that have lost their race, although no worker has closed them yet.
 *
 * @param hasSignal whether a signal for an open wait is pending
 */
export function listOutrunWaits(
  entries: readonly JournalEntry[],
  hasSignal: (wait: JournalEntry) => boolean,
): ReadonlySet<string> {
  const racing = entries.filter(({ race }) => race !== undefined);
  const winners = new Set(racing.filter((wait) => wait.state === 'succeeded' || (isOpenWait(wait) && hasSignal(wait))));
  const decided = new Set([...winners].map(({ race }) => race));
  return new Set(racing.flatMap((wait) => (decided.has(wait.race) && !winners.has(wait) ? wait.name : [])));
}

/** Whether a manual retry has discarded an earlier request of this wait. */
export function isRenewedWait({ generation = 0 }: JournalEntry): boolean {
  return generation > 0;
}

/** A signal wait that a task has begun. */
export interface SignalRequest {
  readonly entry: JournalEntry;
  /** Whether it has ended, has an answer, or belongs to an earlier run. */
  readonly isOver: boolean;
}

/** Why a signal with neither `wait` nor `id` is refused. `repeated`: the run has had such a signal with its name. */
export type BareRefusal = 'repeated' | 'late' | 'renewed';

/**
 * A signal with neither `wait` nor `id` does not say which request it answers. So it is accepted only before the first wait
 * for its name, or while one lacks a signal. Returns undefined if it is.
 *
 * @param pending the names of the signals that no wait has taken
 */
export function findBareRefusal(
  name: string,
  { requests, pending }: { readonly requests: readonly SignalRequest[]; readonly pending: readonly string[] },
): BareRefusal | undefined {
  const accepting = requests.filter(({ entry }) => entry.signals?.includes(name));
  if (accepting.some(({ entry }) => entry.state === 'pending' && isRenewedWait(entry))) return 'renewed';
  const lacksSignal = ({ entry, isOver }: SignalRequest) =>
    !isOver && !pending.some((other) => entry.signals?.includes(other));
  return accepting.length === 0 || accepting.some(lacksSignal) ? undefined : 'late';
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
