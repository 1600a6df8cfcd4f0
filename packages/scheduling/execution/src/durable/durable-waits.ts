import type { JournalEntry } from '@reeve/tasks';
import type { Journal } from './journal.ts';
import type { JournalEntries } from './journal-entries.ts';
import type { OutcomeOrder } from './outcome-order.ts';
import type { Suspender } from './suspender.ts';

/** The error of an entry that a cancellation interrupted. */
export const ABORTED = { code: 'aborted', message: 'The task was cancelled' } as const;

/** How long a parent waits to learn of its own cancellation, after that cancellation has ended one of its children. */
export const CANCELLATION_NOTICE_MS = 2_000;

export function toInterrupted(entry: JournalEntry, finishedAt: number): JournalEntry {
  return { ...entry, state: 'failed', error: ABORTED, finishedAt };
}

export function isInterrupted({ state, error }: JournalEntry): boolean {
  return state === 'failed' && error?.code === ABORTED.code;
}

/** A sleep, or a wait for a signal. */
export interface WaitRequest {
  readonly name: string;
  /** Absent for a sleep. */
  readonly signals?: readonly string[] | undefined;
  /** Applies only if the wait is new: a recorded wait keeps its end. */
  readonly durationMs: number | undefined;
  /** The end of a new wait, instead of a duration. */
  readonly wakeAt?: number;
}

export interface DurableWaitsOptions {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly suspender: Suspender;
  /** A workflow has none, because its next step does not depend on the order in which others have ended. */
  readonly order?: OutcomeOrder;
}

/** The sleeps and signal waits of durable handlers and workflows. */
export class DurableWaits {
  readonly #options: DurableWaitsOptions;

  constructor(options: DurableWaitsOptions) {
    this.#options = options;
  }

  /**
   * Resolves to the entry of the wait once it is decided. The entry is still `pending` if `stop` was aborted first.
   *
   * @throws MisuseError
   */
  async run({ name, signals, durationMs, wakeAt }: WaitRequest, stop: AbortSignal): Promise<JournalEntry> {
    const { journal, entries, suspender, order } = this.#options;
    const kind = signals === undefined ? 'sleep' : 'signal';
    const recorded = entries.open(name, kind);
    if (recorded?.state === 'succeeded') await order?.replay(recorded);
    if (recorded !== undefined && recorded.state !== 'pending') return recorded;
    const startedAt = journal.now();
    const endAt = durationMs === undefined ? wakeAt : startedAt + durationMs;
    const entry: JournalEntry = {
      ...(recorded ?? { name, kind, state: 'pending', startedAt, ...(endAt !== undefined && { wakeAt: endAt }) }),
      ...(signals !== undefined && { signals }),
    };
    let isRecorded = recorded !== undefined && String(recorded.signals) === String(signals);
    let sentAt = isRecorded && signals !== undefined && !stop.aborted ? await this.#findSignalTime(signals) : undefined;
    while (!stop.aborted) {
      const decided = await this.#decide(entry, sentAt);
      if (decided !== undefined) return decided;
      sentAt = undefined;
      if (!isRecorded) await suspender.work(() => entries.record(entry));
      isRecorded = true;
      await this.idle({ until: entry.wakeAt, signals }, stop);
    }
    return entry;
  }

  /** Resolves when the time may have come or a signal may be pending, or when `stop` is aborted. */
  async idle(
    wait: { until: number | undefined; signals?: readonly string[] | undefined },
    stop: AbortSignal,
  ): Promise<void> {
    const { journal, suspender } = this.#options;
    const { until, signals } = wait;
    const conditions = { ...(until !== undefined && { until }), ...(signals !== undefined && { signals }) };
    if (!stop.aborted) await suspender.wait(conditions, journal.wait(conditions, stop));
  }

  /** A signal that was sent while the task was not running takes its place among the other events of that time. */
  async #findSignalTime(signals: readonly string[]): Promise<number | undefined> {
    const { journal, suspender, order } = this.#options;
    return order && suspender.work(() => order.request(async () => journal.findSignalTime?.(signals)));
  }

  /** Records the end of the wait and waits for its turn. Returns undefined if the wait continues. */
  async #decide(entry: JournalEntry, sentAt: number | undefined): Promise<JournalEntry | undefined> {
    const { journal, entries, suspender, order } = this.#options;
    const { kind, wakeAt = Number.POSITIVE_INFINITY } = entry;
    const isDue = sentAt !== undefined || journal.now() >= wakeAt;
    const at = Math.min(sentAt ?? wakeAt, wakeAt);
    if (!isDue && kind === 'sleep') return undefined;
    const turn = isDue && order !== undefined ? (await order.arrive({ at }))?.turn : order?.reserve();
    const placed = turn === undefined ? entry : { ...entry, order: turn.order };
    const decided = await suspender.work(() =>
      kind === 'signal'
        ? entries.receive(placed)
        : entries.record({ ...placed, state: 'succeeded', finishedAt: journal.now() }),
    );
    if (decided === undefined) turn?.drop();
    else await turn?.wait();
    return decided;
  }
}
