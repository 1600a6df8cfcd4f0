import type { JournalEntry } from '@reeve/tasks';
import type { Journal } from '../journal/journal.ts';
import type { JournalEntries } from './journal-entries.ts';
import type { Suspender } from './suspender.ts';

/** The error of an entry that a cancellation interrupted. */
export const ABORTED = { code: 'aborted', message: 'The task was cancelled' } as const;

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
}

export interface DurableWaitsOptions {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly suspender: Suspender;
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
  async run({ name, signals, durationMs }: WaitRequest, stop: AbortSignal): Promise<JournalEntry> {
    const { journal, entries } = this.#options;
    const kind = signals === undefined ? 'sleep' : 'signal';
    const recorded = entries.open(name, kind);
    if (recorded !== undefined && recorded.state !== 'pending') return recorded;
    const startedAt = journal.now();
    const end = durationMs === undefined ? {} : { wakeAt: startedAt + durationMs };
    const entry: JournalEntry = {
      ...(recorded ?? { name, kind, state: 'pending', startedAt, ...end }),
      ...(signals !== undefined && { signals }),
    };
    let isRecorded = recorded !== undefined && String(recorded.signals) === String(signals);
    while (!stop.aborted) {
      const decided = await this.#options.suspender.work(async () => {
        const outcome = await this.#decide(entry);
        if (outcome === undefined && !isRecorded) await entries.record(entry);
        isRecorded = true;
        return outcome;
      });
      if (decided !== undefined) return decided;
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

  async #decide(entry: JournalEntry): Promise<JournalEntry | undefined> {
    const { journal, entries } = this.#options;
    if (entry.kind === 'signal') return entries.receive(entry);
    const finishedAt = journal.now();
    if (finishedAt < (entry.wakeAt ?? 0)) return undefined;
    // The end is recorded, because a replay after a cancellation has to know whether the handler got past the sleep.
    return entries.record({ ...entry, state: 'succeeded', finishedAt });
  }
}
