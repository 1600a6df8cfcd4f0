import { type ChildMark, ChildMarks, toChildRef } from '@reeve/run-log';
import type { JournalEntry } from '@reeve/tasks';
import { toChildEntryName } from '@reeve/tasks/journal';
import type { Call } from '../calls/call.ts';
import type { DurablePass } from '../engine/durable-pass.ts';
import { JournalTable } from '../journal/journal-table.ts';

/** The records of one submit. */
interface SubmitRecord {
  /** `discarded`: a manual retry has taken the submit back. */
  readonly state: 'unknown' | 'discarded' | 'begun';
  readonly generation: number;
  /** Present for a child that has an `undo`, or had one in earlier code. It succeeds with the number of the submit. */
  readonly entry: { readonly order: number | undefined; complete(order: number): Promise<void> } | undefined;
  /** Call it before the submit. Returns the write that this has to wait for, so that the child is undone after a crash. */
  begin(): Promise<void> | undefined;
}

/** Records which outcome each child follows, and where the handler has received its failure. */
export class ChildLog {
  readonly #pass: DurablePass;
  readonly #marks: JournalTable<unknown>;
  #lastWrite: Promise<void> | undefined;

  constructor(pass: DurablePass) {
    this.#pass = pass;
    this.#marks = new JournalTable(pass.entries, pass.journal, 'children');
  }

  /** @throws MisuseError */
  open(call: Call, childKey: string, { repeatable, hasUndo }: Record<'repeatable' | 'hasUndo', boolean>): SubmitRecord {
    const pass = this.#pass;
    const { entries, journal } = pass;
    const name = toChildEntryName(childKey);
    const mark = this.#find(childKey);
    pass.reach(toChildEntryName(toChildRef(childKey)));
    const stored = hasUndo ? entries.open(name, 'step', call.isLate ? 'clean-up' : 'work') : entries.find(name);
    const generation = Math.max(mark?.generation ?? 0, stored?.generation ?? 0);
    const after = mark?.after ?? call.after;
    const record = async (change: Partial<JournalEntry>) => {
      await entries.note({
        name,
        state: 'pending',
        after,
        ...entries.find(name),
        ...(generation > 0 && { generation }),
        ...change,
      });
    };
    const complete = (order: number) => record({ state: 'succeeded', order, finishedAt: journal.now() });
    return {
      state: mark === undefined ? 'unknown' : mark.after === undefined ? 'discarded' : 'begun',
      generation,
      entry: hasUndo || stored !== undefined ? { order: stored?.order, complete } : undefined,
      begin: () => {
        if (mark?.after === undefined) this.#addInBackground(childKey, { after, generation, repeatable });
        return hasUndo && stored?.undoable !== true ? record({ undoable: true }) : undefined;
      },
    };
  }

  findFailure(childKey: string): number | undefined {
    return this.#find(childKey)?.failedAt;
  }

  /** Records the first outcome that is a failure of these children, or without one that they have succeeded after all. */
  receive(childKeys: readonly string[], failedAt: number | undefined): Promise<void> | undefined {
    let written: Promise<void> | undefined;
    for (const key of childKeys) {
      const mark = this.#find(key);
      if (mark !== undefined && (mark.failedAt === undefined) !== (failedAt === undefined))
        written = this.#marks.add(toChildRef(key), ChildMarks.encode({ ...mark, failedAt }));
    }
    return written;
  }

  /** A submit does not wait for its mark. A child whose mark is lost counts as following every outcome. */
  #addInBackground(childKey: string, mark: ChildMark): void {
    const written = this.#marks.add(toChildRef(childKey), ChildMarks.encode(mark));
    if (written !== this.#lastWrite) this.#pass.inBackground(() => written);
    this.#lastWrite = written;
  }

  #find(childKey: string): ChildMark | undefined {
    const stored = this.#marks.values.get(toChildRef(childKey));
    return stored === undefined ? undefined : ChildMarks.decode(stored);
  }
}
