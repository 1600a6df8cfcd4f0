import type { LoadedJournal } from '@reeve/attempts/journal/journal';
import { misuse } from '@reeve/attempts/journal/misuse-error';
import { CHANGE_PREFIX, classifyRecord, findRunEnd, listChildren, toChildRef } from '@reeve/run-log';
import { quoteValue } from '@reeve/sdk-core/in-handler';
import type { JournalEntry } from '@reeve/tasks';
import { JOURNAL_ENTRIES_MAX, PAYLOAD_ENTRY, toChildEntryName } from '@reeve/tasks/journal';
import { checkName, isRetired } from '../calls/arguments.ts';
import type { Call } from '../calls/call.ts';
import type { DurablePass } from './durable-pass.ts';
import { type Turn, UNNUMBERED } from './outcome-order.ts';

export interface CodeChangesOptions {
  readonly pass: DurablePass;
  readonly loaded: LoadedJournal;
  readonly release: string | undefined;
  /** Whether no earlier pass can have received the latest outcome. Undefined unless that is about a child. */
  readonly isNewChildOutcome: () => Promise<boolean | undefined>;
}

/** The value of an answer's entry. Only code with the call may continue a task on the `new` branch. */
interface Answer {
  readonly kind: 'new' | 'old' | 'retired';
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
  async answer(call: Call, name: string, options: unknown): Promise<boolean> {
    const { pass } = this.#options;
    checkName(name, "changed('new-pricing')");
    pass.refuseInsideStep(`changed(${quoteValue(name)})`);
    if (!this.#answers.has(name) && this.#answers.size >= JOURNAL_ENTRIES_MAX) {
      const message = `changed(${quoteValue(name)}) exceeds the limit of ${JOURNAL_ENTRIES_MAX} changes per run. Use one name for all turns of a loop.`;
      throw misuse('step_limit', message);
    }
    const retired = isRetired(name, options);
    pass.barrier.reachChange(name);
    const turn = pass.order.claim(UNNUMBERED, call.index);
    const answering = this.#answers.getOrInsertComputed(name, () => this.#findOrRecord(name, { call, turn, retired }));
    // Fail the pass instead of rejecting. A replay would not get this error again, so the handler must not branch on it.
    const answer = await answering.catch((error: unknown) => void pass.fail(error));
    await turn.wait();
    if (answer !== false || !retired) return answer ?? new Promise<never>(() => {});
    pass.leaveToOtherCode(name);
    return new Promise<never>(() => {});
  }

  /** Returns undefined if the pass has ended first. */
  async #findOrRecord(
    change: string,
    { call, turn, retired }: { readonly call: Call; readonly turn: Turn; readonly retired: boolean },
  ): Promise<boolean | undefined> {
    const { pass, release } = this.#options;
    const { entries, suspender, over } = pass;
    const name = CHANGE_PREFIX + change;
    const stored = entries.find(name);
    const recorded = (stored?.value as Answer | undefined)?.kind;
    if (recorded !== undefined && stored?.kept !== true) return recorded !== 'old';
    // Let parallel branches make their calls first. Their records would otherwise look like progress beyond this call.
    await turn.reach();
    if (over.aborted) return undefined;
    return suspender.work(async () => {
      // A task that a later release has begun without the call has no answer, and must not get a retired old branch.
      const kind = recorded ?? (retired ? 'retired' : (await this.#mayHavePassed()) ? 'old' : 'new');
      const value: Answer = { kind };
      await entries.note({ name, state: 'succeeded', value, ...(release && { release }), after: call.after });
      return kind !== 'old';
    });
  }

  /**
   * Whether the task may have passed this point on code without the call. A step that was running at a crash has left no
   * record, so a task counts as having passed it if it gets here with old outcomes alone.
   */
  async #mayHavePassed(): Promise<boolean> {
    const { pass, loaded, release, isNewChildOutcome } = this.#options;
    // With a schema, its entry is recorded before the handler first runs.
    if (
      loaded.isNew === true ||
      (loaded.hasSchema === true && !loaded.entries.some(({ name }) => name === PAYLOAD_ENTRY))
    )
      return false;
    const { latest } = pass.order;
    if (this.#hasRecordSince(latest.order)) return true;
    const end = findRunEnd(loaded.entries);
    if (end !== undefined && end.wasCutOff !== true) return false;
    if (release !== undefined && loaded.author?.release === release) return false;
    return !((await isNewChildOutcome()) ?? latest.isNew);
  }

  /** Whether a call that this pass has not reached may have begun at this position or later. */
  #hasRecordSince(position: number): boolean {
    const { pass, loaded } = this.#options;
    const isAhead = (entry: JournalEntry) => {
      const record = classifyRecord(entry);
      // A manual retry leaves no position for a kept outcome, or for a call that is to run again with its key.
      const isUnplaced = entry.kept === true || entry.undoable === true || entry.generation === undefined;
      if (entry.after === undefined ? !isUnplaced : entry.after < position) return false;
      if (record.type === 'change') return (entry.value as Answer).kind === 'new' && !this.#answers.has(record.name);
      return record.type === 'call' && !pass.hasClaimed(entry.name);
    };
    const children = [...listChildren(loaded.entries).values()];
    return (
      loaded.entries.some(isAhead) ||
      children.some(
        ({ key, generation, after = generation === 0 ? position : -1 }) =>
          after >= position && !pass.hasClaimed(toChildEntryName(toChildRef(key))),
      )
    );
  }
}
