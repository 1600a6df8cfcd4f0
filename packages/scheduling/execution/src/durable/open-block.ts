import { OPEN_BLOCK_ENTRY } from '@reeve/tasks/journal';
import type { CallHistory } from './call-history.ts';
import type { Journal } from './journal.ts';
import type { JournalEntries } from './journal-entries.ts';
import type { PastCall } from './past-call.ts';
import type { Suspender } from './suspender.ts';

/** The members of `Replay` that this file uses. */
interface BlockPass {
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly history: CallHistory;
  readonly suspender: Suspender;
  fail(error: unknown): void;
}

/** The `catch` or `finally` blocks that the handler is in. */
export interface BlockRecord {
  /** The latest steps that they have begun. */
  readonly steps: readonly string[];
  /** The number of children that the handler had submitted by then. */
  readonly submits: number;
}

const STEPS_MAX = 10;
const NO_BLOCK: BlockRecord = { steps: [], submits: 0 };

/**
 * Records that the handler is in a `catch` or `finally` block. If the attempt is cut off there, it does not get to record its
 * end, and the error that led into the block may not occur in the replay.
 */
export class OpenBlock {
  readonly #pass: BlockPass;

  constructor(pass: BlockPass) {
    this.#pass = pass;
  }

  get record(): BlockRecord {
    return (this.#pass.entries.find(OPEN_BLOCK_ENTRY)?.value as BlockRecord | undefined) ?? NO_BLOCK;
  }

  /** Call it before a step runs. Returns the write that the step has to wait for, if there is one. */
  onStep(name: string, call: PastCall): Promise<void> | undefined {
    const { history } = this.#pass;
    const { steps } = this.record;
    if (steps.includes(name)) return undefined;
    if (!history.isInBlock(call)) return void this.close();
    // No record is needed if a failed call led into the block: a replay gets that failure again, and enters the block
    // again.
    if (history.followsFailure(call)) return undefined;
    return this.#write({ steps: [...steps, name].slice(-STEPS_MAX), submits: history.children.length });
  }

  /**
   * Clears the record once the block's steps have ended, so that later replays of changed code need not enter the
   * block. Call it when the handler continues or is suspended.
   */
  close(): void {
    const { steps } = this.record;
    if (steps.length > 0 && steps.every((step) => this.#pass.history.hasEnded(step)))
      this.#write(NO_BLOCK).catch((error: unknown) => this.#pass.fail(error));
  }

  /** The entry is `failed`, so that a manual retry deletes it. */
  async #write(value: BlockRecord): Promise<void> {
    const { entries, journal, suspender } = this.#pass;
    const entry = { name: OPEN_BLOCK_ENTRY, kind: 'step', state: 'failed', value, startedAt: journal.now() } as const;
    await suspender.work(() => entries.record(entry));
  }
}
