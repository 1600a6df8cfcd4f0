import { misuse } from '@reeve/attempts/journal/misuse-error';
import { toHash } from '@reeve/attempts/journal/short-hash';
import { measureJson } from '@reeve/base';
import { FAILURE_PREFIX } from '@reeve/run-log';
import { findUnusableKey, ReeveError, type ReeveFacts } from '@reeve/sdk-core/in-handler';
import type { Call } from '../calls/call.ts';
import { dropOnError } from '../calls/durable-waits.ts';
import type { DurablePass } from '../engine/durable-pass.ts';
import { type Turn, UNNUMBERED } from '../engine/outcome-order.ts';
import { JournalTable } from '../journal/journal-table.ts';
import {
  type ChildSummary,
  type FailureSummary,
  isChildSummary,
  restoreRefusal,
  SUMMARIES_MAX,
  summarizeRefusal,
} from './failure-summaries.ts';

/** The outcome of a call about a child. */
export interface Fetched<T> {
  readonly value: T;
  /** When it occurred. Default: now. */
  readonly at?: number;
  /** Present if a child has not succeeded. It may be retried, and the next pass would then fetch another value. */
  readonly failure?: ChildSummary | undefined;
}

/** What earlier passes have recorded about a call. */
export interface KnownOutcome {
  /** Whether one of them has delivered the outcome. */
  readonly isRecorded: boolean;
  /** The failure that the call has to return again. */
  readonly failure?: ChildSummary | undefined;
}

/** A new outcome, and its number in the order of delivery. */
export interface Placed {
  readonly order: number;
  readonly hasFailed: boolean;
}

/** A call about a child. */
export interface ChildCall<T> {
  /** Names the call on every replay. Calls with the same subject are numbered. */
  readonly subject: string;
  /** `wait`: a cancellation interrupts it. `change`: a replay must not repeat it. */
  readonly kind: 'submit' | 'wait' | 'change';
  /** Called before a new outcome is recorded. */
  readonly onPlaced?: (placed: Placed) => Promise<unknown> | undefined;
  /** Called before each delivery of a failure. */
  readonly beforeFailure?: () => Promise<void>;
  /** The entry of a submit with an `undo`, which holds the number of its success. */
  readonly entry?: { readonly order: number | undefined; complete(order: number): Promise<void> } | undefined;
  /** Resolves to undefined if the call is interrupted. */
  readonly fetch: (known: KnownOutcome) => Promise<Fetched<T> | undefined>;
}

type Stored = { readonly value: unknown } | { readonly facts: ReeveFacts; readonly message: string };

interface Outcome extends Pick<Fetched<unknown>, 'at'> {
  readonly stored: Stored;
  readonly failure?: FailureSummary | undefined;
  /** Whether it comes from a recorded summary. */
  readonly isRestored?: true;
}

/** Whole failures are stored up to this size in all, so that thousands of failed children do not fill the journal. */
const STORED_BYTES_MAX = 1024 * 1024;
const ENTRY_BYTES_MAX = 128 * 1024;

/**
 * Errors that a call cannot get once it has succeeded. If a replay gets one, the call failed the first time too and a
 * manual retry has deleted its summary, so the error may reach the handler.
 */
const FIRST_CALL_ERRORS: ReadonlySet<string> = new Set(['invalid_task', 'task_duplicate', 'task_deadlock']);

/**
 * Gives the calls about children their place in the order of outcomes. A success can be fetched again, so only its number
 * is recorded, and not even that if no other call was open. A failure is stored, or its summary if there is no room.
 */
export class ChildOutcomes {
  readonly #pass: DurablePass;
  readonly #counts = new Map<string, number>();
  readonly #summaries: JournalTable<FailureSummary | null>;
  #storedBytes = 0;
  /** The last outcome that had no record, and when it occurred if it is the end of a child. */
  lastPlaced: { readonly order: number; readonly value: unknown; readonly at: number | undefined } | undefined;

  constructor(pass: DurablePass) {
    this.#pass = pass;
    this.#summaries = new JournalTable(pass.entries, pass.journal, 'summaries');
    for (const { name, value } of pass.entries.all) {
      if (name.startsWith(FAILURE_PREFIX)) this.#storedBytes += measureJson(value);
    }
  }

  async settle<T>(call: Call, child: ChildCall<T>): Promise<T> {
    const pass = this.#pass;
    const { entries, order, orderLog, interruption, suspender, over } = pass;
    const count = (this.#counts.get(child.subject) ?? 0) + 1;
    this.#counts.set(child.subject, count);
    const key = toHash(`${count} ${child.subject}`);
    const { entry } = child;
    const failure = this.#storedBytes === 0 ? undefined : entries.find(FAILURE_PREFIX + key);
    if (failure?.state === 'failed')
      return this.#deliverFailure(order.claim(failure.order ?? UNNUMBERED), failure.value as Stored, child);
    const logged = entry?.order ?? orderLog.values.get(key);
    const recordedTurn = logged === undefined ? undefined : order.claim(logged);
    const fetching = this.#fetch(child, { key, isRecorded: recordedTurn !== undefined });
    const outcome = fetching instanceof Promise ? await fetching : fetching;
    if (outcome === undefined) recordedTurn?.drop();
    else if (recordedTurn !== undefined) this.#refuseNewError(outcome);
    const turn = outcome && (recordedTurn ?? (await this.#place(outcome, { call, key, child })));
    if (outcome === undefined || turn === undefined) return interruption.hold(call);
    const { failure: summary, isRestored, stored } = outcome;
    if (summary !== undefined) {
      if (!isRestored && this.#needsSummary(key)) await suspender.work(() => this.#summaries.add(key, summary));
      return this.#deliverFailure(turn, stored, child);
    }
    if (entry !== undefined && entry.order === undefined && !over.aborted)
      await suspender.work(() => entry.complete(turn.order));
    await turn.wait();
    return unwrap(stored);
  }

  async #deliverFailure<T>(turn: Turn, stored: Stored, { beforeFailure }: ChildCall<T>): Promise<T> {
    const pass = this.#pass;
    if (beforeFailure !== undefined) await dropOnError(turn, beforeFailure());
    await turn.wait();
    const error = 'facts' in stored ? new ReeveError(stored.facts, stored.message) : undefined;
    pass.noteFailure(error);
    if (error !== undefined) throw error;
    return unwrap(stored);
  }

  #needsSummary(key: string): boolean {
    const { over, entries } = this.#pass;
    return (
      !over.aborted &&
      this.#summaries.values.size < SUMMARIES_MAX &&
      entries.find(FAILURE_PREFIX + key)?.state !== 'failed'
    );
  }

  #fetch(
    { kind, fetch }: ChildCall<unknown>,
    { key, isRecorded }: Pick<KnownOutcome, 'isRecorded'> & { readonly key: string },
  ): Outcome | Promise<Outcome | undefined> {
    const failure = this.#summaries.values.get(key) ?? undefined;
    if (failure === undefined)
      return kind === 'change' && isRecorded
        ? { stored: { value: undefined } }
        : fetch({ isRecorded }).then(toOutcome, toFailedOutcome);
    if (!isChildSummary(failure)) return { stored: restoreRefusal(failure), failure, isRestored: true };
    return fetch({ isRecorded, failure }).then(
      (fetched) => fetched && { stored: { value: fetched.value }, at: failure[1], failure, isRestored: true },
      // The handler must see the recorded failure again, so a failed read of the child fails the attempt instead.
      (error: unknown) => void this.#endPass(error),
    );
  }

  /**
   * Fails the attempt if a call that succeeded in an earlier pass now returns an error. Delivering that error would
   * send the replay into a `catch` block that the first execution did not enter.
   */
  #refuseNewError({ stored, isRestored }: Outcome): void {
    if (isRestored || !('facts' in stored) || FIRST_CALL_ERRORS.has(stored.facts.code)) return;
    const { facts, message } = stored;
    this.#endPass(facts.code === 'blob_missing' ? misuse(facts.code, message) : new ReeveError(facts, message));
  }

  /** A key may come back, or be on another worker. A failure would be final, and its undos could not replay either. */
  #endPass(error: unknown): void {
    const keyId = findUnusableKey(error);
    if (keyId === undefined) this.#pass.fail(error);
    else this.#pass.awaitKey(keyId);
  }

  /** Returns undefined if the cancellation comes first. */
  async #place(
    outcome: Outcome,
    { call, key, child }: { call: Call; key: string; child: ChildCall<unknown> },
  ): Promise<Turn | undefined> {
    const { kind } = child;
    const pass = this.#pass;
    const { order, interruption, journal, suspender } = pass;
    const { stored, at } = outcome;
    const isInterruptible = kind === 'wait' && !call.isLate;
    const admission = await order.arrive({
      at: at ?? journal.now(),
      isAlone: () => pass.openCalls === 1,
      mustBeInferred: isInterruptible && interruption.isRecorded,
      withdraw: isInterruptible ? interruption.delivered.signal : undefined,
    });
    if (admission === undefined) return undefined;
    const { turn, isInferred } = admission;
    if (isInferred && order.isRecordedAfter(turn.order)) this.#refuseNewError(outcome);
    if (pass.over.aborted) return undefined;
    const marking = child.onPlaced?.({ order: turn.order, hasFailed: outcome.failure !== undefined });
    if (marking !== undefined) await suspender.work(() => marking);
    if ('value' in stored) this.lastPlaced = { order: turn.order, value: stored.value, at };
    const isNewFailure = outcome.failure !== undefined && !outcome.isRestored;
    if (child.entry !== undefined && outcome.failure === undefined) return turn;
    const bytes = isNewFailure ? measureJson(stored) : 0;
    if (isNewFailure && bytes <= ENTRY_BYTES_MAX && this.#storedBytes + bytes <= STORED_BYTES_MAX) {
      this.#storedBytes += bytes;
      const entry = { name: FAILURE_PREFIX + key, state: 'failed', value: stored, order: turn.order } as const;
      await suspender.work(() => pass.entries.note(entry));
    } else if (!isInferred || kind === 'change') await suspender.work(() => pass.orderLog.add(key, turn.order));
    return turn;
  }
}

function toOutcome(fetched: Fetched<unknown> | undefined): Outcome | undefined {
  return fetched && { stored: { value: fetched.value }, ...fetched };
}

function toFailedOutcome(error: unknown): Outcome {
  if (!(error instanceof ReeveError)) throw error;
  return { stored: { facts: error.facts, message: error.message }, failure: summarizeRefusal(error.facts) };
}

function unwrap<T>(stored: Stored): T {
  if ('facts' in stored) throw new ReeveError(stored.facts, stored.message);
  return stored.value as T;
}
