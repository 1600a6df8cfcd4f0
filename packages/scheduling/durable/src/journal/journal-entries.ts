import type { Journal } from '@reeve/attempts/journal/journal';
import { misuse } from '@reeve/attempts/journal/misuse-error';
import { quoteValue } from '@reeve/sdk-core/in-handler';
import type { JournalEntry, WaitTerms } from '@reeve/tasks';
import {
  CLEAN_UP_ENTRIES_MAX,
  type CodeStamp,
  INTERRUPTION_ENTRY,
  isInterrupted,
  isStepEntry,
  JOURNAL_ENTRIES_MAX,
  REPLAY_BYTES_MAX,
} from '@reeve/tasks/journal';
import { VALUE_BYTES_MAX } from '@reeve/tasks/task';
import { measureEntry } from './entry-size.ts';

const SIZE_ADVICE = 'Store large data elsewhere, and return a reference to it.';

/** The room beyond `REPLAY_BYTES_MAX` for the results of a clean-up. */
const CLEAN_UP_BYTES_MAX = 16 * 1024 * 1024;

/**
 * The entry limit by purpose. A step with `cancellable: false` may be a clean-up, so it gets some of the extra room.
 * Most of that is kept for the clean-up that begins when the task reaches the limit.
 */
const ENTRIES_MAX = {
  work: JOURNAL_ENTRIES_MAX,
  protected: JOURNAL_ENTRIES_MAX + CLEAN_UP_ENTRIES_MAX / 10,
  'clean-up': JOURNAL_ENTRIES_MAX + CLEAN_UP_ENTRIES_MAX,
} as const;

/** The entries of a task's journal by name. It enforces the limits that do not depend on where values are stored. */
export class JournalEntries {
  readonly #journal: Journal;
  readonly #stamp: CodeStamp;
  readonly #entries = new Map<string, JournalEntry>();
  /** The size of each entry; 0 for a name that is reserved but not recorded yet. */
  readonly #sizes = new Map<string, number>();
  #bytes = 0;
  #steps = 0;
  /** Whether this attempt has recorded anything, or has a record in flight. */
  hasChanged = false;

  constructor(journal: Journal, loaded: readonly JournalEntry[], stamp: CodeStamp = {}) {
    this.#journal = journal;
    this.#stamp = stamp;
    for (const entry of loaded) this.#keep(entry, measureEntry(entry));
  }

  get all(): readonly JournalEntry[] {
    return [...this.#entries.values()];
  }

  find(name: string): JournalEntry | undefined {
    return this.#entries.get(name);
  }

  /** Returns the entry with this name, or reserves room for it. @throws MisuseError */
  open(name: string, kind: JournalEntry['kind'], purpose: keyof typeof ENTRIES_MAX = 'work'): JournalEntry | undefined {
    const entry = this.#entries.get(name);
    if (entry !== undefined && entry.kind !== kind) {
      throw misuse(
        'step_changed',
        `${quoteValue(name)} was recorded as a ${entry.kind}, but the code uses it as a ${kind}. Give the ${kind} a new name, then retry the task.`,
      );
    }
    if (this.#sizes.has(name)) return entry;
    if (this.#steps >= ENTRIES_MAX[purpose]) {
      throw misuse(
        'step_limit',
        `Step ${quoteValue(name)} exceeds the limit of ${JOURNAL_ENTRIES_MAX} steps and waits per run. To continue a loop, return context.restart(payload). Otherwise move work into child tasks.`,
      );
    }
    this.#sizes.set(name, 0);
    this.#steps += 1;
    return undefined;
  }

  /** @throws MisuseError */
  async record(given: JournalEntry): Promise<JournalEntry> {
    const entry = this.#withStamp(given);
    const bytes = measureEntry(entry);
    if (bytes > VALUE_BYTES_MAX) {
      throw misuse(
        'step_limit',
        `The record of step ${quoteValue(entry.name)} is ${bytes} bytes as JSON; the limit is ${VALUE_BYTES_MAX}. ${SIZE_ADVICE}`,
      );
    }
    this.#checkTotal(entry.name, bytes);
    const previous = this.#entries.get(entry.name);
    this.#keep(entry, bytes);
    this.hasChanged = true;
    try {
      await this.#journal.record(entry);
    } catch (error) {
      // The worker has refused the write. Roll back the local copy, because the handler continues with its clean-up.
      this.#keep(previous ?? entry, previous === undefined ? 0 : measureEntry(previous));
      if (previous === undefined) this.#entries.delete(entry.name);
      throw error;
    }
    return entry;
  }

  /** Records a fact of the engine under a reserved name. @throws MisuseError */
  note(fact: Pick<JournalEntry, 'name' | 'state'> & Partial<JournalEntry>): Promise<JournalEntry> {
    return this.record({ kind: 'step', startedAt: this.#journal.now(), ...fact });
  }

  /** Like `Journal.receive`. @throws MisuseError */
  async receive(entry: JournalEntry, terms?: WaitTerms): Promise<JournalEntry | undefined> {
    // The size of the payload is known only after it is recorded, so the next write reports an excess.
    this.#checkTotal(entry.name, measureEntry(entry));
    const decided = await this.#journal.receive(
      this.#withStamp(entry),
      terms?.otherwise ? { ...terms, otherwise: this.#withStamp(terms.otherwise) } : terms,
    );
    if (decided !== undefined) this.#keep(decided, measureEntry(decided));
    return decided;
  }

  /** An outcome that is written again keeps the stamp of the code that has produced it. */
  #withStamp(entry: JournalEntry): JournalEntry {
    if ((entry.release ?? this.#stamp.release) === undefined) return entry;
    const previous = this.#entries.get(entry.name);
    const isRewrite = previous !== undefined && previous.state !== 'pending' && previous.state === entry.state;
    if (isRewrite || (!isStepEntry(entry) && entry.order === undefined)) return entry;
    const { release: _, ...unstamped } = entry;
    const isOthers = previous?.release !== this.#stamp.release;
    const isTakenOver =
      previous?.state === 'pending' && !isReopened(previous) && (isOthers || previous.takenOver === true);
    const beganOn = isTakenOver || isInterrupted(entry) ? this.#findFirstRelease(previous) : undefined;
    return { ...unstamped, ...this.#stamp, ...(isTakenOver && { takenOver: true }), ...(beganOn && { beganOn }) };
  }

  #findFirstRelease(previous: JournalEntry | undefined): string | undefined {
    if (previous?.state !== 'pending') return previous?.beganOn;
    return previous.takenOver ? previous.beganOn : previous.release;
  }

  #checkTotal(name: string, bytes: number): void {
    const total = this.#bytes - (this.#sizes.get(name) ?? 0) + bytes;
    const isCleanUp = !isStepEntry({ name }) || this.#entries.has(INTERRUPTION_ENTRY);
    if (total <= REPLAY_BYTES_MAX + (isCleanUp ? CLEAN_UP_BYTES_MAX : 0)) return;
    throw misuse(
      'step_limit',
      `With step ${quoteValue(name)}, the task's steps take ${total} bytes as JSON; the limit is ${REPLAY_BYTES_MAX}. ${SIZE_ADVICE}`,
    );
  }

  #keep(entry: JournalEntry, bytes: number): void {
    if (!this.#sizes.has(entry.name) && isStepEntry(entry)) this.#steps += 1;
    this.#bytes += bytes - (this.#sizes.get(entry.name) ?? 0);
    this.#sizes.set(entry.name, bytes);
    this.#entries.set(entry.name, entry);
  }
}

/** Whether a manual retry has reset the call, so that no release has begun it. */
function isReopened({ after, release, wakeAt, signals }: JournalEntry): boolean {
  return (after ?? release ?? wakeAt ?? signals) === undefined;
}
