import { type ChildActivity, quoteValue } from '@reeve/sdk/in-handler';
import type { JournalEntry } from '@reeve/tasks';
import {
  type ChangeAnswer,
  findEarlierRuns,
  findRunEnd,
  isBlankJournal,
  JOURNAL_ENTRIES_MAX,
  listCleanUp,
  listDiscardedCalls,
  parseChildEntryName,
  parseUndoName,
  readChange,
  toChangeEntryName,
  toRunKey,
} from '@reeve/tasks/journal';
import { checkName, isRetired, RESERVED_PREFIX } from './arguments.ts';
import type { Call } from './call.ts';
import type { ChildProgress } from './child-outcomes.ts';
import type { CodeIdentity } from './code-identity.ts';
import type { LoadedJournal } from './journal.ts';
import { misuse } from './misuse-error.ts';
import { type Turn, UNNUMBERED } from './outcome-order.ts';
import type { PastCall } from './past-call.ts';
import type { Replay } from './replay.ts';

export interface CodeChangesOptions {
  readonly replay: Replay;
  readonly loaded: LoadedJournal;
  readonly identity: CodeIdentity;
  /** When this attempt loaded the journal. */
  readonly loadedAt: number;
  /** Returns undefined if the handler has made no call about children. */
  readonly findChildren: () => { readonly keys: Iterable<string>; readonly progress: ChildProgress } | undefined;
  readonly readActivity: (knownKeys: readonly string[]) => Promise<ChildActivity>;
}

interface ChangeRequest {
  readonly name: string;
  readonly options: unknown;
  readonly past: PastCall;
}

interface Question {
  readonly turn: Turn;
  readonly retired: boolean;
  readonly past: PastCall;
  /** Whether the call follows directly from the last outcome, without a timer or I/O in between. */
  readonly isDirect: boolean;
}

/** The last outcome that the handler has received from a call made by code without this `changed()` call. */
interface Position {
  /** In the loaded journal. */
  readonly index: number;
  readonly at: number;
}

const START: Position = { index: -1, at: Number.NEGATIVE_INFINITY };

/**
 * Implements `context.changed()`. An answer has no number among the outcomes. It is delivered before any other outcome, so
 * code that adds or removes the call replays the same history.
 */
export class CodeChanges {
  readonly #options: CodeChangesOptions;
  readonly #answers = new Map<string, Promise<boolean | undefined>>();

  constructor(options: CodeChangesOptions) {
    this.#options = options;
  }

  /** @throws MisuseError */
  async answer(call: Call, { name, options, past }: ChangeRequest): Promise<boolean> {
    const { replay } = this.#options;
    checkName(name, "changed('new-pricing')");
    replay.refuseInsideStep(`changed(${quoteValue(name)})`);
    if (!this.#answers.has(name) && this.#answers.size >= JOURNAL_ENTRIES_MAX) {
      const message = `changed(${quoteValue(name)}) exceeds the limit of ${JOURNAL_ENTRIES_MAX} changes per run. Use one name for all turns of a loop.`;
      throw misuse('step_limit', message);
    }
    const retired = isRetired(name, options);
    this.#options.identity.noteCall(name);
    replay.gate?.confirm?.(name);
    replay.pendingChanges?.confirm(name);
    const isDirect = replay.order.isReacting;
    const turn = replay.order.claim(UNNUMBERED, call.index);
    const answering = this.#answers.get(name) ?? this.#findOrRecord(name, { turn, retired, past, isDirect });
    this.#answers.set(name, answering);
    // Fail the pass instead of rejecting. A replay would not get this error again, so the handler must not branch on
    // it.
    const answer = await answering.catch((error: unknown) => void replay.fail(error));
    await turn.wait();
    if (answer !== false || !retired) return answer ?? new Promise<never>(() => {});
    replay.leaveToOtherCode(name);
    return new Promise<never>(() => {});
  }

  /** Returns undefined if the pass has ended first. */
  async #findOrRecord(name: string, question: Question): Promise<boolean | undefined> {
    const { turn, retired, past } = question;
    const { replay, identity } = this.#options;
    const { entries, journal, suspender, over, history } = replay;
    const entry = { name: toChangeEntryName(name), kind: 'step', state: 'succeeded', ...identity.stamp } as const;
    const stored = entries.find(entry.name);
    const recorded = stored && readChange(stored);
    const isRetried = recorded?.kind === 'new' && recorded.isRetried === true;
    if (recorded !== undefined && recorded.kind !== 'reopened' && !isRetried) return recorded.kind !== 'old';
    const taken: ChangeAnswer = retired
      ? { kind: 'retired' }
      : {
          kind: 'new',
          submits: history.children.length,
          after: replay.order.lastDelivered,
          progress: history.measureProgress(),
          ...(history.isReaction(past) && { isReaction: true }),
          ...(this.#mayBeSkipped(past) && { isInBlock: true }),
        };
    // Let parallel branches make their calls first. Their records would otherwise look like progress beyond this call.
    await turn.reach();
    if (over.aborted) return undefined;
    const hasPassed = () =>
      recorded?.kind === 'reopened'
        ? this.#hasRecordAfter({ index: -1, at: recorded.since }, past)
        : this.#mayHavePassed(name, question);
    return suspender.work(async () => {
      // A retired call always takes the new branch. Tasks begun by a later release, which has dropped the call, have no
      // answer recorded, and would be mistaken for tasks on the old branch.
      const isNew = retired || isRetried || !(await hasPassed());
      await entries.record({ ...entry, value: isNew ? taken : { kind: 'old' }, startedAt: journal.now() });
      return isNew;
    });
  }

  /**
   * Whether a replay of unchanged code may never make this call: it is in a `catch` or `finally` block, and no recorded
   * step failure would lead the replay into that block again.
   */
  #mayBeSkipped(past: PastCall): boolean {
    const { history, entries, isCancelled } = this.#options.replay;
    if (!history.isInBlock(past)) return false;
    const step = isCancelled || !history.followsFailure(past) ? undefined : past.lastFailure?.step;
    return step === undefined || entries.find(step)?.state !== 'failed';
  }

  /**
   * Whether the task may have passed this point on code without the call, and so must take the old branch. A step that
   * was running at a crash has left no record, so a task counts as having passed the call if it gets there with
   * recorded outcomes alone, unless the code that received them had the call too, and was cut off before it recorded
   * the answer.
   */
  async #mayHavePassed(name: string, { past, isDirect }: Question): Promise<boolean> {
    const { replay, loaded, identity, loadedAt, findChildren, readActivity } = this.#options;
    // With a schema, the payload is recorded before the handler first runs.
    if (loaded.isNew === true || (loaded.hasSchema === true && isBlankJournal(loaded.entries))) return false;
    const before = new Map(loaded.entries.map((entry) => [entry.name, entry]));
    const received = this.#listReceived();
    const { keys = [], progress: { newOrder, lastFinishedAt } = {} } = findChildren() ?? {};
    const isNew = (entry: JournalEntry) => before.get(entry.name)?.order !== entry.order;
    if ((newOrder !== undefined || received.some(isNew)) && identity.hadCall(loaded.author, name)) return false;
    // A call that older code has not recorded may be an added one, which says nothing about how far that code got. So its
    // outcome counts only if it is the one that has led the handler here.
    const { lastDelivered, retracedAt } = replay.order;
    const latest = received.filter(
      ({ name: call, order = Number.POSITIVE_INFINITY }) =>
        order > retracedAt && (order >= lastDelivered || this.#isOfOlderCode(before.get(call), name)),
    );
    const hasNewOutcome = newOrder === lastDelivered || latest.some(isNew);
    // After a timer or I/O, the received outcomes may belong to other branches, so any unreached record may lie ahead.
    const position = isDirect ? this.#findPosition(received, name) : START;
    if (this.#hasRecordAfter(position, past)) return true;
    const { lastSubmitAt, lastAttemptEndedAt = loadedAt } = await readActivity([
      ...keys,
      ...listRunKeys(replay),
      ...(replay.history.isReaction(past) ? [] : listCleanUpChildren(loaded)),
    ]);
    if (lastSubmitAt !== undefined && lastSubmitAt >= position.at) return true;
    if (hasNewOutcome || (lastFinishedAt !== undefined && lastFinishedAt >= lastAttemptEndedAt)) return false;
    const last = latest.at(-1);
    const isChildLast = lastFinishedAt !== undefined && lastFinishedAt > (last?.finishedAt ?? 0);
    return !identity.hadCall(loaded.author, name) && (isChildLast || !identity.hadCall(last, name));
  }

  #isOfOlderCode(stored: JournalEntry | undefined, change: string): boolean {
    return stored !== undefined && (stored.takenOver === true || !this.#options.identity.hadCall(stored, change));
  }

  /** The entries whose outcomes the handler has received, in that order. */
  #listReceived(): readonly JournalEntry[] {
    const { replay } = this.#options;
    const isReceived = ({ name, state, order }: JournalEntry) => {
      if (order === undefined) return state === 'succeeded' && replay.hasClaimed(name);
      const isInternal = name.startsWith(RESERVED_PREFIX) && parseUndoName(name) === undefined;
      const isReached = replay.hasClaimed(name) || (isInternal && replay.order.hasReached(order));
      return isReached && order <= replay.order.lastDelivered;
    };
    return replay.entries.all.filter(isReceived).sort(({ order: a = 0 }, { order: b = 0 }) => a - b);
  }

  /**
   * Finds how far the replay has come in the history of the older code. Ignores calls that this code has added, and
   * children, whose links do not name the submitting code: older records may lie beyond any of them. A manual retry
   * that repeats calls leaves the recorded order, so then any record that the pass has not reached may lie ahead.
   */
  #findPosition(received: readonly JournalEntry[], change: string): Position {
    const { loaded } = this.#options;
    if (hasRepeatedCalls(loaded)) return START;
    const indexes = new Map(loaded.entries.map(({ name }, index) => [name, index]));
    const last = received.findLast(({ name }) => this.#isOfOlderCode(loaded.entries[indexes.get(name) ?? -1], change));
    if (last === undefined) return START;
    const index = indexes.get(last.name) as number;
    // For a call that other code has taken over, use its start: a manual retry may have finished it long after the
    // later calls.
    return { index, at: (loaded.entries[index]?.takenOver ? undefined : last.finishedAt) ?? last.startedAt };
  }

  /**
   * Whether a step, wait or other change that this pass has not reached began after the position. A certain clean-up is no
   * progress, unless this call belongs to one.
   */
  #hasRecordAfter({ index, at }: Position, past: PastCall): boolean {
    const { replay, loaded } = this.#options;
    const countsCleanUps = replay.history.isReaction(past);
    const cleanUps = new Set<number | undefined>(listCleanUp(loaded.entries).cleanUp);
    const later = loaded.entries.slice(index + 1).filter(({ order }) => countsCleanUps || !cleanUps.has(order));
    const discarded = listDiscardedCalls(loaded.entries).filter(({ isCleanUp }) => countsCleanUps || !isCleanUp);
    const isUnreachedChange = (entry: JournalEntry) => {
      const answer = readChange(entry);
      return answer?.kind === 'new' && (countsCleanUps || !answer.isReaction) && !this.#answers.has(answer.change);
    };
    const calls = [...later, ...discarded].filter(
      ({ name }) => !name.startsWith(RESERVED_PREFIX) && !replay.hasClaimed(name),
    );
    return [...calls, ...later.filter(isUnreachedChange)].some(({ startedAt }) => startedAt >= at);
  }
}

function listCleanUpChildren({ entries }: LoadedJournal): readonly string[] {
  const inherited = findEarlierRuns(entries)?.children.map(({ key }) => key) ?? [];
  return [...inherited, ...(findRunEnd(entries)?.cleanUpChildren ?? [])];
}

function hasRepeatedCalls({ entries }: LoadedJournal): boolean {
  const hasDiscarded = findEarlierRuns(entries) !== undefined || listDiscardedCalls(entries).length > 0;
  return hasDiscarded || entries.some(({ generation }) => generation !== undefined);
}

/** The keys in all runs of the children with an `undo` that this pass has submitted. */
function listRunKeys(replay: Replay): readonly string[] {
  return replay.entries.all.flatMap((entry) => {
    const key = parseChildEntryName(entry.name);
    if (key === undefined || !replay.hasClaimed(entry.name)) return [];
    return Array.from({ length: (entry.generation ?? 0) + 1 }, (_, generation) =>
      toRunKey(key, { ...entry, generation }),
    );
  });
}
