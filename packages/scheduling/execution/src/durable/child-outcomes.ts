import { measureJson } from '@reeve/base';
import { type ChildPlacement, ReeveError, type ReeveFacts } from '@reeve/sdk/in-handler';
import type { TaskId } from '@reeve/tasks';
import { type AwaitedChildren, ORDER_PREFIX, SETTLED_CHILDREN_MAX } from '@reeve/tasks/journal';
import type { TracedCall } from './alternatives.ts';
import type { Call } from './call.ts';
import {
  type ChildSummary,
  type FailureSummary,
  isChildSummary,
  restoreRefusal,
  SUMMARIES_MAX,
  SUMMARY_LOG,
  summarizeRefusal,
} from './failure-summaries.ts';
import { misuse } from './misuse-error.ts';
import { OutcomeLog, toHash } from './order-log.ts';
import { type Turn, UNNUMBERED } from './outcome-order.ts';
import type { Replay } from './replay.ts';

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

/** A call about a child. */
export interface ChildCall<T> {
  /** Names the call on every replay. Calls with the same subject are numbered. */
  readonly subject: string;
  /** `wait`: a cancellation interrupts it. `change`: a replay must not repeat it. */
  readonly kind: 'submit' | 'wait' | 'change';
  /** The children that a wait is for. */
  readonly taskIds?: readonly TaskId[];
  readonly origin?: TracedCall;
  /** The entry of a submit with an `undo`, which holds the number of its success. */
  readonly entry?: { readonly order: number | undefined; complete(order: number): Promise<void> } | undefined;
  /** Resolves to undefined if the call is interrupted. */
  readonly fetch: (known: KnownOutcome) => Promise<Fetched<T> | undefined>;
}

/** How far the handler has got with its children in this pass, since `OutcomeOrder.retracedAt`. */
export interface ChildProgress {
  /** The order of the last submit that has created a child, or of the last result of such a child. */
  newOrder?: number;
  /** The latest end of a child that an earlier pass has created, and whose outcome the handler has received. */
  lastFinishedAt?: number;
}

type Stored = { readonly value: unknown } | { readonly facts: ReeveFacts; readonly message: string };

/**
 * `at` is stored so that every replay of a manual retry agrees on whether the failure belongs to this run or an earlier
 * one.
 */
type StoredFailure = Stored & AwaitedChildren & Pick<Fetched<unknown>, 'at'>;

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
 * manual retry has deleted that record, so the error may reach the handler.
 */
const FIRST_CALL_ERRORS: ReadonlySet<string> = new Set(['invalid_task', 'task_duplicate', 'task_deadlock']);

const FAILURE_PREFIX = `${ORDER_PREFIX}of failure `;

/**
 * Gives the calls about children their place in the order of outcomes. A success can be fetched again, so only its number
 * is recorded, and not even that if no other call was open. A failure is stored until a manual retry deletes it,
 * which it does unless the handler has built on that failure. If there is no room for it, its summary is stored.
 */
export class ChildOutcomes {
  readonly #replay: Replay;
  readonly #counts = new Map<string, number>();
  /** A summary is null once it is forgotten. */
  readonly #summaries: OutcomeLog<FailureSummary | null>;
  #storedBytes = 0;
  #progress: ChildProgress & { readonly since: number } = { since: 0 };
  /** The failure that the handler has received last. */
  #lastFailure: { readonly key: string; readonly order: number } | undefined;
  /** The children that this pass has created. */
  readonly #created = new Set<TaskId>();

  constructor(replay: Replay) {
    this.#replay = replay;
    this.#summaries = new OutcomeLog(replay.entries, replay.journal, SUMMARY_LOG);
    for (const { name, value } of replay.entries.all) {
      if (name.startsWith(FAILURE_PREFIX)) this.#storedBytes += measureJson(value);
    }
  }

  get progress(): ChildProgress {
    const since = this.#replay.order.retracedAt;
    if (since !== this.#progress.since) this.#progress = { since };
    return this.#progress;
  }

  async settle<T>(call: Call, child: ChildCall<T>): Promise<T> {
    const { entries, order, orderLog, interruption, history } = this.#replay;
    const count = (this.#counts.get(child.subject) ?? 0) + 1;
    this.#counts.set(child.subject, count);
    const key = `${count} ${child.subject}`;
    const { taskIds, entry, origin } = child;
    if (origin && taskIds) history.unmetWaits.set(origin, { origin, taskIds });
    const failure = this.#storedBytes === 0 ? undefined : entries.find(toFailureName(key));
    if (failure?.state === 'failed') {
      await order.replay(failure);
      const recorded = failure.value as StoredFailure;
      if (recorded.at !== undefined)
        this.#replay.repeatedCleanUps?.onChildResult(recorded.at, { taskIds, hasFailed: true });
      this.#onFailure({ key, order: failure.order ?? UNNUMBERED, at: recorded.at }, child);
      return unwrap(recorded);
    }
    const logged = entry?.order ?? orderLog.find(key);
    const recordedTurn = logged === undefined ? undefined : order.claim(logged);
    const fetching = this.#fetch(child, { key, isRecorded: recordedTurn !== undefined });
    const outcome = fetching instanceof Promise ? await fetching : fetching;
    if (outcome === undefined) recordedTurn?.drop();
    else if (recordedTurn !== undefined) this.#refuseNewError(outcome);
    const turn = outcome && (recordedTurn ?? (await this.#place(outcome, { call, key, child })));
    if (outcome === undefined || turn === undefined) return interruption.hold(call);
    const { failure: summary, isRestored } = outcome;
    if (entry !== undefined && entry.order === undefined && summary === undefined && !this.#replay.over.aborted)
      await this.#replay.suspender.work(() => entry.complete(turn.order));
    if (summary && !isRestored && this.#needsSummary(key))
      await this.#replay.suspender.work(() => this.#summaries.add(key, summary));
    await turn.wait();
    this.#noteProgress(outcome, child);
    if (outcome.at !== undefined)
      this.#replay.repeatedCleanUps?.onChildResult(outcome.at, { taskIds, hasFailed: summary !== undefined });
    if (summary === undefined) history.unmetWaits.delete(origin);
    else this.#onFailure({ key, order: turn.order, at: outcome.at }, child);
    return unwrap(outcome.stored);
  }

  #needsSummary(key: string): boolean {
    const { over, entries } = this.#replay;
    return (
      !over.aborted && this.#summaries.size < SUMMARIES_MAX && entries.find(toFailureName(key))?.state !== 'failed'
    );
  }

  #fetch(
    { kind, fetch }: ChildCall<unknown>,
    { key, isRecorded }: Pick<KnownOutcome, 'isRecorded'> & { readonly key: string },
  ): Outcome | Promise<Outcome | undefined> {
    const failure = this.#summaries.find(key) ?? undefined;
    if (failure === undefined)
      return kind === 'change' && isRecorded
        ? { stored: { value: undefined } }
        : fetch({ isRecorded }).then(toOutcome, toFailedOutcome);
    if (!isChildSummary(failure)) return { stored: restoreRefusal(failure), failure, isRestored: true };
    return fetch({ isRecorded, failure }).then(
      (fetched) => fetched && { stored: { value: fetched.value }, at: failure[1], failure, isRestored: true },
      // The handler must see the recorded failure again, so a failed read of the child fails the attempt instead.
      (error: unknown) => void this.#replay.fail(error),
    );
  }

  #noteProgress({ stored, at }: Outcome, { kind, taskIds = [] }: ChildCall<unknown>): void {
    const placed = kind === 'submit' && 'value' in stored ? (stored.value as ChildPlacement) : undefined;
    const { progress } = this;
    const isCreated = placed?.how === 'submitted' && placed.isReplayed !== true;
    if (isCreated) this.#created.add(placed.taskId);
    if (isCreated || (at !== undefined && taskIds.some((taskId) => this.#created.has(taskId))))
      progress.newOrder = this.#replay.order.lastDelivered;
    else if (at !== undefined) progress.lastFinishedAt = Math.max(at, progress.lastFinishedAt ?? at);
  }

  #onFailure(
    { at, ...failure }: { readonly key: string; readonly order: number; readonly at: number | undefined },
    { taskIds = [], origin }: ChildCall<unknown>,
  ): void {
    this.#lastFailure = failure;
    this.#replay.history.addChildFailure({
      order: failure.order,
      at,
      entryName: toFailureName(failure.key),
      taskIds,
      origin,
    });
  }

  /**
   * Call it when the handler has thrown. If it has done nothing since a failure, no record depends on that failure, and the
   * task's next attempt may try the call again.
   */
  async forgetFinalFailure(): Promise<void> {
    const { entries, order, openCalls } = this.#replay;
    if (this.#lastFailure?.order !== order.lastDelivered || order.isRecordedAfter(order.lastDelivered) || openCalls > 0)
      return;
    const { key } = this.#lastFailure;
    const entry = entries.find(toFailureName(key));
    if (entry?.state !== 'failed') return this.#summaries.add(key, null);
    const { name, kind, startedAt } = entry;
    await entries.record({ name, kind, state: 'succeeded', startedAt });
  }

  /**
   * Fails the attempt if a call that succeeded in an earlier pass now returns an error. Delivering that error would
   * send the replay into a `catch` block that the first execution did not enter.
   */
  #refuseNewError({ stored, isRestored }: Outcome): void {
    if (isRestored || !('facts' in stored) || FIRST_CALL_ERRORS.has(stored.facts.code)) return;
    const { facts, message } = stored;
    this.#replay.fail(facts.code === 'blob_missing' ? misuse(facts.code, message) : new ReeveError(facts, message));
  }

  /** Returns undefined if the cancellation comes first. */
  async #place(
    outcome: Outcome,
    { call, key, child }: { call: Call; key: string; child: ChildCall<unknown> },
  ): Promise<Turn | undefined> {
    const { kind, taskIds = [] } = child;
    const replay = this.#replay;
    const { order, interruption, journal, suspender } = replay;
    const { stored, at } = outcome;
    const isInterruptible = kind === 'wait' && call.isCancellable;
    const admission = await order.arrive({
      at: at ?? journal.now(),
      isAlone: () => replay.openCalls === 1,
      mustBeInferred: isInterruptible && interruption.isRecorded,
      withdraw: isInterruptible ? interruption.delivered.signal : undefined,
    });
    // Older code may have received this result before the cancellation. The replay for the undos then has to get past it.
    if (admission === undefined)
      return (await replay.gate?.skipsCall?.()) ? order.claim(UNNUMBERED, call.index) : undefined;
    const { turn, isInferred } = admission;
    if (isInferred && order.isRecordedAfter(turn.order)) this.#refuseNewError(outcome);
    if (replay.over.aborted) return undefined;
    const value: StoredFailure = {
      ...stored,
      ...(at !== undefined && { at }),
      ...(taskIds.length <= SETTLED_CHILDREN_MAX && { taskIds }),
    };
    const isNewFailure = outcome.failure !== undefined && !outcome.isRestored;
    if (child.entry !== undefined && outcome.failure === undefined) return turn;
    const bytes = isNewFailure ? measureJson(value) : 0;
    if (isNewFailure && bytes <= ENTRY_BYTES_MAX && this.#storedBytes + bytes <= STORED_BYTES_MAX) {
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
  return { stored: { facts: error.facts, message: error.message }, failure: summarizeRefusal(error.facts) };
}

function unwrap<T>(stored: Stored): T {
  if ('facts' in stored) throw new ReeveError(stored.facts, stored.message);
  return stored.value as T;
}

function toFailureName(key: string): string {
  return FAILURE_PREFIX + toHash(key);
}
