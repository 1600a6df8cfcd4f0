/** What a manual retry from a step does with the signals that the discarded waits have received. */
import type { JournalEntry, ReceivedSignal } from '../records/task.ts';

/** A wait that has received a signal. */
type SignalledWait = JournalEntry & { readonly signal: ReceivedSignal };

/** The first entry that a retry discards. */
export interface RewindPoint {
  readonly step?: string | undefined;
  /** Set if the retry replaces the work of this release. Otherwise the operator has named the step. */
  readonly release?: string | undefined;
}

export interface DiscardedWaits {
  /** Their signals become pending again, because one such as `paid` never comes twice. */
  readonly returned: readonly SignalledWait[];
  /** Their signals have to be sent again. An answer concerns the old result, and an operator names a wait to repeat it. */
  readonly awaitedAgain: readonly SignalledWait[];
}

/** Where a returned signal belongs among the pending ones. */
export interface ReturnedPlace {
  /** The last run that loaded the journal before the retry. */
  readonly run: number;
  /** The number of the wait's outcome. */
  readonly order: number;
  readonly receivedAt: number;
}

const RETURNED_SUFFIX = /~returned-(\d+)-(\d+)-(\d+)$/;

/** @param entries in the order in which they were first recorded */
export function listDiscardedWaits(entries: readonly JournalEntry[], { step, release }: RewindPoint): DiscardedWaits {
  const first = entries.findIndex(({ name }) => name === step);
  const waits = (first === -1 ? [] : entries.slice(first)).filter(
    (entry): entry is SignalledWait => entry.signal !== undefined,
  );
  const isRepeated = ({ name, answered }: JournalEntry) =>
    answered === true || (name === step && release === undefined);
  return { returned: waits.filter((wait) => !isRepeated(wait)), awaitedAgain: waits.filter(isRepeated) };
}

/** The znode name of a returned signal. It depends only on the journal, so a repeated write creates no second signal. */
export function toReturnedName(signal: string, { run, order, receivedAt }: ReturnedPlace): string {
  return `${signal}~returned-${run}-${order}-${Math.round(receivedAt)}`;
}

/** Takes the name or path of a signal. Returns undefined unless a retry has returned it. */
export function parseReturnedName(znodeName: string): ReturnedPlace | undefined {
  const [, run, order, receivedAt] = RETURNED_SUFFIX.exec(znodeName) ?? [];
  return run === undefined ? undefined : { run: Number(run), order: Number(order), receivedAt: Number(receivedAt) };
}

/**
 * Sorts returned signals before the others, and those of a later retry first: waits took them from the front of the
 * queue.
 */
export function compareReturned(a: ReturnedPlace | undefined, b: ReturnedPlace | undefined): number {
  if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined);
  return b.run - a.run || a.order - b.order;
}
