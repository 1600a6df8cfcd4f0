import { type ChildActivity, quoteValue } from '@reeve/sdk/in-handler';
import type { JournalEntry } from '@reeve/tasks';
import {
  findEarlierRuns,
  findRunEnd,
  JOURNAL_ENTRIES_MAX,
  listCleanUp,
  ORDER_PREFIX,
  parseUndoName,
} from '@reeve/tasks/journal';
import { checkName, RESERVED_PREFIX } from './arguments.ts';
import type { Call } from './call.ts';
import type { ChildProgress } from './child-outcomes.ts';
import type { CodeIdentity } from './code-identity.ts';
import type { LoadedJournal } from './journal.ts';
import { misuse } from './misuse-error.ts';
import { type Turn, UNNUMBERED } from './outcome-order.ts';
import type { Replay } from './replay.ts';

/** Starts the name of the entry that holds an answer. */
const CHANGE_PREFIX = `${ORDER_PREFIX}of change `;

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

/** The last outcome that the handler has received among those of calls that an earlier attempt had made. */
interface Position {
  /** In the loaded journal. */
  readonly index: number;
  readonly at: number;
}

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
  async answer(call: Call, name: string): Promise<boolean> {
    const { replay } = this.#options;
    checkName(name, "changed('new-pricing')");
    replay.refuseInsideStep(`changed(${quoteValue(name)})`);
    if (!this.#answers.has(name) && this.#answers.size >= JOURNAL_ENTRIES_MAX) {
      const message = `changed(${quoteValue(name)}) exceeds the limit of ${JOURNAL_ENTRIES_MAX} changes per run. Use one name for all turns of a loop.`;
      throw misuse('step_limit', message);
    }
    const turn = replay.order.claim(UNNUMBERED, call.index);
    const answering = this.#answers.get(name) ?? this.#findOrRecord(name, turn);
    this.#answers.set(name, answering);
    // A replay would not see the error again, so the handler must not catch it.
    const answer = await answering.catch((error: unknown) => void replay.fail(error));
    await turn.wait();
    return answer ?? new Promise<never>(() => {});
  }

  /** Returns undefined if the pass has ended first. */
  async #findOrRecord(name: string, turn: Turn): Promise<boolean | undefined> {
    const { entries, journal, suspender, over } = this.#options.replay;
    const recorded = entries.find(CHANGE_PREFIX + name);
    if (recorded !== undefined) return recorded.value === true;
    // Parallel branches make their calls first, so that their records do not seem to lie ahead.
    await turn.reach();
    if (over.aborted) return undefined;
    return suspender.work(async () => {
      const value = !(await this.#mayHavePassed(name));
      const entry = { name: CHANGE_PREFIX + name, kind: 'step', state: 'succeeded', value } as const;
      await entries.record({ ...entry, startedAt: journal.now() });
      return value;
    });
  }

  /**
   * A step that was running at a crash has left no record. So a task counts as having passed the call if it gets there with
   * recorded outcomes alone, unless the code that received them had the call too, and was cut off before it recorded the answer.
   */
  async #mayHavePassed(name: string): Promise<boolean> {
    const { loaded, identity, loadedAt, findChildren, readActivity } = this.#options;
    // With a schema, the payload is recorded before the handler first runs.
    if (loaded.isNew === true || (loaded.hasSchema === true && loaded.entries.length === 0)) return false;
    const before = new Map(loaded.entries.map((entry) => [entry.name, entry]));
    const received = this.#listReceived();
    const { keys = [], progress: { hasSubmitted = false, lastFinishedAt } = {} } = findChildren() ?? {};
    const hasNewOutcome = hasSubmitted || received.some((entry) => before.get(entry.name)?.order !== entry.order);
    if (hasNewOutcome && identity.hadCall(loaded.author, name)) return false;
    const { index, at: entryAt } = this.#findPosition(received, name);
    // A new child may stand in front of recorded steps, so its end says nothing about them.
    const at = hasSubmitted ? entryAt : Math.max(entryAt, lastFinishedAt ?? entryAt);
    if (this.#hasRecordAfter({ index, at })) return true;
    const { lastSubmitAt, lastAttemptEndedAt = loadedAt } = await readActivity([
      ...keys,
      ...listCleanUpChildren(loaded),
    ]);
    if (lastSubmitAt !== undefined && lastSubmitAt >= at) return true;
    if (hasNewOutcome || (lastFinishedAt !== undefined && lastFinishedAt >= lastAttemptEndedAt)) return false;
    const last = received.at(-1);
    const isChildLast = lastFinishedAt !== undefined && lastFinishedAt > (last?.finishedAt ?? 0);
    return !identity.hadCall(loaded.author, name) && (isChildLast || !identity.hadCall(last, name));
  }

  /** The entries whose outcomes the handler has received, in that order. */
  #listReceived(): readonly JournalEntry[] {
    const { replay } = this.#options;
    const isReceived = ({ name, state, order }: JournalEntry) => {
      if (order === undefined) return state === 'succeeded' && replay.hasClaimed(name);
      const isReached =
        replay.hasClaimed(name) || (name.startsWith(RESERVED_PREFIX) && parseUndoName(name) === undefined);
      return isReached && order <= replay.order.lastDelivered;
    };
    return replay.entries.all.filter(isReceived).sort(({ order: a = 0 }, { order: b = 0 }) => a - b);
  }

  /** A step that this code has added, or that a manual retry repeats, may stand in front of older records. */
  #findPosition(received: readonly JournalEntry[], change: string): Position {
    const { loaded, identity } = this.#options;
    const indexes = new Map(loaded.entries.map(({ name }, index) => [name, index]));
    const last = received.findLast(({ name }) => {
      const stored = loaded.entries[indexes.get(name) ?? -1];
      if (stored === undefined || stored.generation !== undefined) return false;
      return stored.state === 'pending' || !identity.hadCall(stored, change);
    });
    if (last === undefined) return { index: -1, at: Number.NEGATIVE_INFINITY };
    return { index: indexes.get(last.name) as number, at: last.finishedAt ?? last.startedAt };
  }

  /** Whether a step or wait that this pass has not reached began after the position. The clean-up of a failure is no progress. */
  #hasRecordAfter({ index, at }: Position): boolean {
    const { replay, loaded } = this.#options;
    const { cleanUp, suspected } = listCleanUp(loaded.entries);
    const cleanUps = new Set<number | undefined>([...cleanUp, ...suspected]);
    return loaded.entries
      .slice(index + 1)
      .filter(({ name }) => !name.startsWith(RESERVED_PREFIX) && !replay.hasClaimed(name))
      .some(({ startedAt, order }) => startedAt >= at && !cleanUps.has(order));
  }
}

function listCleanUpChildren({ entries }: LoadedJournal): readonly string[] {
  const inherited = findEarlierRuns(entries)?.children.map(({ key }) => key) ?? [];
  return [...inherited, ...(findRunEnd(entries)?.cleanUpChildren ?? [])];
}
