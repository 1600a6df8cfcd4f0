import { measureJson } from '@reeve/base';
import { type ChildPlacement, ReeveError, type ReeveFacts } from '@reeve/sdk/in-handler';
import type { JournalEntry, TaskId } from '@reeve/tasks';
import { ORDER_PREFIX } from '@reeve/tasks/journal';
import type { Call } from './call.ts';
import { misuse } from './misuse-error.ts';
import { toHash } from './order-log.ts';
import type { Turn } from './outcome-order.ts';
import type { Replay } from './replay.ts';

/** The outcome of a call about a child. */
export interface Fetched<T> {
  readonly value: T;
  /** When it occurred. Default: now. */
  readonly at?: number;
  /** Whether the next pass might fetch another value, such as that of a failed child that an operator has retried. */
  readonly mayChange?: boolean;
}

/** A call about a child. */
export interface ChildCall<T> {
  /** Names the call on every replay. Calls with the same subject are numbered. */
  readonly subject: string;
  /** `wait`: a cancellation interrupts it. `change`: a replay must not repeat it. */
  readonly kind: 'submit' | 'wait' | 'change';
  /** The children that a wait is for. */
  readonly taskIds?: readonly TaskId[];
  /** Resolves to undefined if the call is interrupted. @param isRecorded whether an earlier pass has delivered the outcome */
  readonly fetch: (known: { readonly isRecorded: boolean }) => Promise<Fetched<T> | undefined>;
}

/** How far the handler has got with its children in this pass. */
export interface ChildProgress {
  /** Whether a submit has created a child. */
  hasSubmitted?: boolean;
  /** The latest end of a child whose outcome the handler has received. */
  lastFinishedAt?: number;
}

type Stored = { readonly value: unknown } | { readonly facts: ReeveFacts; readonly message: string };

/** From `at`, each replay of a manual retry draws the same conclusion about whether the failure is new. */
type StoredFailure = Stored & Pick<Fetched<unknown>, 'at'>;

interface Outcome extends Omit<Fetched<unknown>, 'value'> {
  readonly stored: Stored;
}

/** Failures are stored up to this size in all, so that thousands of failed children do not fill the journal. */
const STORED_BYTES_MAX = 1024 * 1024;
const ENTRY_BYTES_MAX = 128 * 1024;

/** A call that has once succeeded never gets these. It has failed before too, and a manual retry has deleted that record. */
const FIRST_CALL_ERRORS: ReadonlySet<string> = new Set(['invalid_task', 'task_duplicate', 'task_deadlock']);

const FAILURE_PREFIX = `${ORDER_PREFIX}of failure `;

/**
 * Gives the calls about children their place in the order of outcomes. A success can be fetched again, so only its number
 * is recorded, and not even that if no other call was open. A failure is stored until a manual retry deletes it,
 * which it does unless the handler has built on that failure.
 */
export class ChildOutcomes {
  readonly progress: ChildProgress = {};
  readonly #replay: Replay;
  readonly #counts = new Map<string, number>();
  #storedBytes = 0;
  /** The stored failure that the handler has received last. */
  #lastFailure: JournalEntry | undefined;

  constructor(replay: Replay) {
    this.#replay = replay;
    for (const { name, value } of replay.entries.all) {
      if (name.startsWith(FAILURE_PREFIX)) this.#storedBytes += measureJson(value);
    }
  }

  async settle<T>(call: Call, child: ChildCall<T>): Promise<T> {
    const { entries, order, orderLog, interruption } = this.#replay;
    const count = (this.#counts.get(child.subject) ?? 0) + 1;
    this.#counts.set(child.subject, count);
    const key = `${count} ${child.subject}`;
    const { taskIds } = child;
    const failure = this.#storedBytes === 0 ? undefined : entries.find(toFailureName(key));
    if (failure?.state === 'failed') {
      await order.replay(failure);
      const recorded = failure.value as StoredFailure;
      if (recorded.at !== undefined)
        this.#replay.repeatedCleanUps?.onChildResult(recorded.at, { taskIds, hasFailed: true });
      this.#onFailure(failure, child);
      return unwrap(recorded);
    }
    const logged = orderLog.find(key);
    const recordedTurn = logged === undefined ? undefined : order.claim(logged);
    const isDone = child.kind === 'change' && recordedTurn !== undefined;
    const outcome = isDone
      ? { stored: { value: undefined } }
      : await child.fetch({ isRecorded: recordedTurn !== undefined }).then(toOutcome, toFailedOutcome);
    if (outcome === undefined) recordedTurn?.drop();
    else if (recordedTurn !== undefined) this.#refuseNewError(outcome.stored);
    const turn = outcome && (recordedTurn ?? (await this.#place(outcome, { call, key, kind: child.kind })));
    if (outcome === undefined || turn === undefined) return interruption.hold(call);
    await turn.wait();
    this.#noteProgress(outcome, child);
    if (outcome.at !== undefined)
      this.#replay.repeatedCleanUps?.onChildResult(outcome.at, { taskIds, hasFailed: outcome.mayChange === true });
    if (outcome.mayChange === true) this.#onFailure(entries.find(toFailureName(key)), child);
    return unwrap(outcome.stored);
  }

  #noteProgress({ stored, at }: Outcome, { kind }: ChildCall<unknown>): void {
    const { progress } = this;
    if (at !== undefined) progress.lastFinishedAt = Math.max(at, progress.lastFinishedAt ?? at);
    const placed = kind === 'submit' && 'value' in stored ? (stored.value as ChildPlacement) : undefined;
    progress.hasSubmitted ||= placed?.how === 'submitted' && placed.isReplayed !== true;
  }

  /** @param entry is absent if the failure was too large to store */
  #onFailure(entry: JournalEntry | undefined, { taskIds = [] }: ChildCall<unknown>): void {
    this.#lastFailure = entry;
    if (entry?.order !== undefined) this.#replay.history.addChildFailure({ order: entry.order, taskIds });
  }

  /**
   * Call it when the handler has thrown. If it has done nothing since a failure, no record depends on that failure, and the
   * task's next attempt may try the call again.
   */
  async forgetFinalFailure(): Promise<void> {
    const { entries, order, openCalls } = this.#replay;
    if (this.#lastFailure?.order !== order.lastDelivered || order.isRecordedAfter(order.lastDelivered) || openCalls > 0)
      return;
    const { name, kind, startedAt } = this.#lastFailure;
    await entries.record({ name, kind, state: 'succeeded', startedAt });
  }

  /** A call that an earlier pass has got past must not send a replay into a `catch` block. It fails the attempt instead. */
  #refuseNewError(stored: Stored): void {
    if (!('facts' in stored) || FIRST_CALL_ERRORS.has(stored.facts.code)) return;
    const { facts, message } = stored;
    this.#replay.fail(facts.code === 'blob_missing' ? misuse(facts.code, message) : new ReeveError(facts, message));
  }

  /** Returns undefined if the cancellation comes first. */
  async #place(
    { stored, mayChange = false, at }: Outcome,
    { call, key, kind }: { call: Call; key: string; kind: ChildCall<unknown>['kind'] },
  ): Promise<Turn | undefined> {
    const replay = this.#replay;
    const { order, interruption, journal, suspender } = replay;
    const isInterruptible = kind === 'wait' && call.isCancellable;
    const admission = await order.arrive({
      at: at ?? journal.now(),
      isAlone: () => replay.openCalls === 1,
      mustBeInferred: isInterruptible && interruption.isRecorded,
      withdraw: isInterruptible ? interruption.delivered.signal : undefined,
    });
    if (admission === undefined) return undefined;
    const { turn, isInferred } = admission;
    if (isInferred && order.isRecordedAfter(turn.order)) this.#refuseNewError(stored);
    if (replay.over.aborted) return undefined;
    const value: StoredFailure = at === undefined ? stored : { ...stored, at };
    const bytes = mayChange ? measureJson(value) : 0;
    if (mayChange && bytes <= ENTRY_BYTES_MAX && this.#storedBytes + bytes <= STORED_BYTES_MAX) {
      this.#storedBytes += bytes;
      const entry = { name: toFailureName(key), kind: 'step', state: 'failed', value } as const;
      await suspender.work(() => replay.entries.record({ ...entry, order: turn.order, startedAt: journal.now() }));
    } else if (!isInferred || kind === 'change') await suspender.work(() => replay.orderLog.add(key, turn.order));
    return turn;
  }
}

function toOutcome(fetched: Fetched<unknown> | undefined): Outcome | undefined {
  return fetched && { stored: { value: fetched.value }, ...fetched };
}

function toFailedOutcome(error: unknown): Outcome {
  if (!(error instanceof ReeveError)) throw error;
  return { stored: { facts: error.facts, message: error.message }, mayChange: true };
}

function unwrap<T>(stored: Stored): T {
  if ('facts' in stored) throw new ReeveError(stored.facts, stored.message);
  return stored.value as T;
}

function toFailureName(key: string): string {
  return FAILURE_PREFIX + toHash(key);
}
