import { once } from 'node:events';
import type { LazySignal } from '@reeve/attempts/attempt/lazy-abort';
import type { Journal } from '@reeve/attempts/journal/journal';
import { onAbort } from '@reeve/base/signals';
import type { JournalEntry, WaitTerms } from '@reeve/tasks';
import { isOpenWait, toClosed } from '@reeve/tasks/waits';
import type { OutcomeOrder, Turn } from '../engine/outcome-order.ts';
import type { Suspender, Wait } from '../engine/suspender.ts';
import type { JournalEntries } from '../journal/journal-entries.ts';
import { type Interest, type Listener, SignalListeners, type Terms } from './signal-listeners.ts';

export { isInterrupted } from '@reeve/tasks/journal';

/** The error of an entry that a cancellation interrupted. */
export const ABORTED = { code: 'aborted', message: 'The task was cancelled' } as const;

export function toInterrupted(entry: JournalEntry, finishedAt: number): JournalEntry {
  return { ...entry, state: 'failed', error: ABORTED, finishedAt };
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
  readonly keepOpen?: boolean;
  /** Absent if the wait stays open when it loses a race. */
  readonly interest?: Interest | undefined;
  /** See `JournalEntry`. */
  readonly after?: number;
  readonly generation?: number;
}

export interface DurableWaitsOptions {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly suspender: Suspender;
  /** A workflow has none, because its next step does not depend on the order in which others have ended. */
  readonly order?: OutcomeOrder;
  /** Aborted when the pass has ended. Its waits then stay open for the next one. */
  readonly over?: LazySignal;
  /** See `WaitTerms`. */
  readonly sinceRun?: number;
}

/** The sleeps and signal waits of durable handlers and workflows. */
export class DurableWaits {
  readonly #options: DurableWaitsOptions;
  readonly #listeners = new SignalListeners();

  constructor(options: DurableWaitsOptions) {
    this.#options = options;
  }

  /**
   * Resolves to the entry of the wait once it is decided. If `stop` was aborted first, the entry is interrupted or still
   * `pending`.
   *
   * @throws MisuseError
   */
  async run(request: WaitRequest, stop: AbortSignal): Promise<JournalEntry> {
    const { name, signals, durationMs, wakeAt, interest, after, generation } = request;
    const { journal, entries, order } = this.#options;
    const kind = signals === undefined ? 'sleep' : 'signal';
    const recorded = entries.open(name, kind);
    if (recorded?.state === 'succeeded') await order?.replay(recorded);
    if (recorded !== undefined && recorded.state !== 'pending') return recorded;
    const startedAt = journal.now();
    const endAt = durationMs === undefined ? wakeAt : startedAt + durationMs;
    const {
      closed: _,
      race: __,
      ...stored
    }: JournalEntry = recorded ?? {
      name,
      kind,
      state: 'pending',
      startedAt,
      ...(generation && { generation }),
    };
    const start = { startedAt, ...(after !== undefined && { after }), ...(endAt !== undefined && { wakeAt: endAt }) };
    const entry = recorded === undefined || isDiscardedWait(recorded) ? { ...stored, ...start } : stored;
    if (signals === undefined) return this.#sleep(entry, stop);
    const listener = { name, signals, since: after ?? 0, interest };
    this.#listeners.add(listener);
    try {
      return await this.#listen({ ...entry, signals }, listener, stop);
    } finally {
      this.#listeners.remove(listener);
    }
  }

  /** Resolves when the time may have come, or when `stop` is aborted. */
  async idle(wait: Pick<Wait, 'until' | 'retriesStep'>, stop: AbortSignal): Promise<void> {
    const { journal, suspender } = this.#options;
    const conditions = wait.until === undefined ? {} : { until: wait.until };
    if (!stop.aborted) await suspender.wait(wait, journal.wait(conditions, stop));
  }

  findOlder(signal: string, after: number): string | undefined {
    return this.#listeners.findOlder(signal, after);
  }

  /** Closes the open waits that changed code has not reached. Their answers would wake the task again and again. */
  async closeUnreached(): Promise<void> {
    const { entries, suspender } = this.#options;
    const unreached = entries.all.filter((entry) => isOpenWait(entry) && !this.#listeners.has(entry.name));
    const close = (entry: JournalEntry) => entries.receive(entry, { accepts: [], otherwise: toClosed(entry) });
    if (unreached.length > 0) await suspender.work(() => Promise.allSettled(unreached.map(close)));
  }

  async #sleep(entry: JournalEntry, stop: AbortSignal): Promise<JournalEntry> {
    const { journal, entries, suspender, order } = this.#options;
    const { wakeAt: at = Number.POSITIVE_INFINITY } = entry;
    while (!stop.aborted && journal.now() < at) {
      if (entries.find(entry.name) === undefined) await suspender.work(() => entries.record(entry));
      await this.idle({ until: entry.wakeAt }, stop);
    }
    if (stop.aborted) return entry;
    const turn = order && (await order.arrive({ at }))?.turn;
    const decided = { ...place(entry, turn), state: 'succeeded', finishedAt: journal.now() } as const;
    await dropOnError(
      turn,
      suspender.work(() => entries.record(decided)),
    );
    await turn?.wait();
    return decided;
  }

  async #listen(entry: JournalEntry, listener: Listener, stop: AbortSignal): Promise<JournalEntry> {
    const { entries, suspender, order, over, sinceRun } = this.#options;
    // In a workflow, record the wait before looking for pending signals, so that a concurrent sender either finds the
    // step open or leaves its signal where this step will look.
    if (sinceRun !== undefined && !stop.aborted && !this.#isStored(entry))
      await suspender.work(() => entries.record(entry));
    let turn = stop.aborted ? undefined : await this.#awaitFirstTurn(entry, listener, stop);
    while (!stop.aborted) {
      // Let the handler react to earlier outcomes first. One of them may win a race, and this wait must then take no
      // signal.
      await turn?.reach();
      if (over?.aborted) return entry;
      const terms = this.#listeners.watch(listener);
      const { accepts } = terms;
      const open = withRace(entry, terms);
      // A wait that has lost a race is closed, and receives only an answer that was accepted before that.
      const decided = await this.#decide(
        open,
        accepts ? { accepts } : { accepts: [], otherwise: toClosed(entry) },
        turn,
      );
      if (decided !== undefined) return decided;
      const wanted = terms.accepts === undefined ? toClosed(entry) : open;
      if (!this.#isStored(wanted)) await suspender.work(() => entries.record(wanted));
      turn = await this.#awaitTurn(entry, terms, stop);
    }
    if (over?.aborted || entries.find(entry.name) === undefined) {
      turn?.drop();
      return entry;
    }
    const otherwise = toInterrupted(entry, this.#options.journal.now());
    return (await this.#decide(entry, { accepts: [], otherwise }, turn ?? order?.reserve())) ?? otherwise;
  }

  /** A signal that was sent while the task was not running takes its place among the other events of that time. */
  async #awaitFirstTurn(entry: JournalEntry, listener: Listener, stop: AbortSignal): Promise<Turn | undefined> {
    const { journal, entries, suspender, order } = this.#options;
    if (order === undefined) return undefined;
    const { wakeAt = Number.POSITIVE_INFINITY } = entry;
    const isNew = entries.find(entry.name) === undefined;
    const sentAt = isNew ? undefined : await suspender.work(() => order.request(() => journal.findSignalTime(entry)));
    const now = journal.now();
    if (sentAt === undefined && now < wakeAt) {
      if (isNew) return order.reserve();
      const terms = this.#listeners.watch(listener);
      if (this.#isStored(withRace(entry, terms)) && terms.accepts !== undefined)
        return this.#awaitTurn(entry, terms, stop);
    }
    return (await order.arrive({ at: Math.min(sentAt ?? now, wakeAt) }))?.turn;
  }

  /** Resolves when the wait may be decided, or its terms have changed. */
  async #awaitTurn(entry: JournalEntry, terms: Terms, stop: AbortSignal): Promise<Turn | undefined> {
    const { journal, suspender, order } = this.#options;
    const { name, signals, wakeAt } = entry;
    const { accepts, changed } = terms;
    let turn: Turn | undefined;
    const ended = new AbortController();
    const subscriptions = [
      onAbort(stop, () => ended.abort()),
      onAbort(changed, () => {
        // The turn is taken at once, so that a wait that has lost a race is closed before the handler gets any further.
        turn = order?.reserve();
        ended.abort();
      }),
    ];
    const until = wakeAt === undefined ? {} : { until: wakeAt };
    if (!stop.aborted && !changed.aborted) {
      if (accepts !== undefined) {
        const waiting = journal.wait({ ...until, signals: accepts, answerTo: name }, ended.signal);
        await suspender.wait({ ...until, signals }, waiting);
      } else await once(ended.signal, 'abort');
    }
    for (const unsubscribe of subscriptions) unsubscribe();
    return stop.aborted ? turn : (turn ?? order?.reserve());
  }

  /** Returns the entry once the handler may receive it, or undefined if it has no outcome. */
  async #decide(entry: JournalEntry, terms: WaitTerms, turn: Turn | undefined): Promise<JournalEntry | undefined> {
    const { entries, suspender, sinceRun } = this.#options;
    const decided = await dropOnError(
      turn,
      suspender.work(() => entries.receive(place(entry, turn), { ...terms, sinceRun })),
    );
    if (decided?.state !== 'succeeded') return void turn?.drop();
    await turn?.wait();
    return decided;
  }

  #isStored({ name, signals, closed, race }: JournalEntry): boolean {
    const stored = this.#options.entries.find(name);
    return (
      stored !== undefined &&
      stored.closed === closed &&
      stored.race === race &&
      String(stored.signals) === String(signals)
    );
  }
}

/** A wait that a manual retry has discarded has no position until the handler reaches it again. */
export function isDiscardedWait({ state, closed, signals, after, generation }: JournalEntry): boolean {
  return (
    state === 'pending' &&
    closed === true &&
    (signals === undefined || (after === undefined && generation !== undefined))
  );
}

function withRace(entry: JournalEntry, { race }: Terms): JournalEntry {
  return race === undefined ? entry : { ...entry, race };
}

function place(entry: JournalEntry, turn: Turn | undefined): JournalEntry {
  return turn === undefined ? entry : { ...entry, order: turn.order };
}

/**
 * Drops the turn if its write fails, for example at a journal limit. Later outcomes would otherwise wait for it for
 * ever.
 */
export function dropOnError<T>(turn: Turn | undefined, write: Promise<T>): Promise<T> {
  return write.catch((error: unknown) => {
    turn?.drop();
    throw error;
  });
}
