import { withTimeout } from '@reeve/base/async';
import type { Suspender } from '@reeve/durable/engine/suspender';
import type { FamilyEntry, FamilyRecord, StepFailure, TaskId } from '@reeve/tasks';
import { type Diagnostics, readKeyStep } from '@reeve/workflows';
import type { RetryingRequester } from './retrying-requester.ts';

/** Why a step, or one of its items, has failed. */
export interface TaskFailure {
  readonly kind: 'failed';
  readonly key: string;
  readonly taskId?: TaskId;
  readonly message: string;
  readonly started: boolean;
  readonly diagnostics?: Diagnostics | undefined;
  /** Set if the workflow itself cancelled the task. `failuresMax` does not tolerate such a failure. */
  readonly isStopped?: boolean;
  /**
   * Set if an undo inside the task failed or never ran. The workflow then fails despite `allowFailure`, a fallback or
   * `failuresMax`.
   */
  readonly undoFailed?: true;
  /** Set if the task may have had an effect that is still in place, so that the workflow must not continue without it. */
  readonly isUnsettled?: true;
}

/** Whether the failure ends the workflow in spite of `allowFailure`, a fallback or `failuresMax`. */
export function leavesWork({ undoFailed, isUnsettled }: TaskFailure): boolean {
  return undoFailed === true || isUnsettled === true;
}

export function failedToStart(key: string, message: string): TaskFailure {
  return { kind: 'failed', key, message, started: false, diagnostics: { error: message } };
}

/** Ten thousand items can fail in the same way, so only the first failure of a step is recorded in full. */
const FIRST_MESSAGE_CHARACTERS_MAX = 4_000;
const MESSAGE_CHARACTERS_MAX = 100;
/** A submit can wait for hours, for the blob store or for room in its namespace. Its entries wait only this long. */
const CARRY_MS_MAX = 250;

export interface RunLogOptions {
  readonly record: FamilyRecord;
  readonly requester: RetryingRequester;
  readonly suspender?: Suspender | undefined;
}

/**
 * Adds the entries of one attempt to its workflow's record. An entry shares the transaction of a submit in the same turn of
 * the event loop, so a chain of steps takes no write of its own. A task is never stored before the entries that precede
 * its submit. An entry may be stored twice.
 */
export class RunLog {
  /** Includes the entries that are not written yet. */
  readonly record: FamilyRecord;
  readonly #options: RunLogOptions;
  /** The failures that this run has recorded, by task key. */
  readonly #failures = new Map<string, StepFailure>();
  #unsent: FamilyEntry[] = [];
  /** The entries that only a submit in flight is writing. */
  #carried: FamilyEntry[] = [];
  #flushing: Promise<void> | undefined;
  #required: Promise<void> | undefined;
  /** Set while entries are sent but not stored. Never rejects. */
  #inFlight: Promise<void> | undefined;

  constructor(options: RunLogOptions) {
    this.#options = options;
    this.record = options.record;
    for (const entry of this.record.entries)
      if (entry.kind === 'failure' && entry.run === this.record.run) this.#failures.set(entry.key, entry);
  }

  /** Adds an entry without waiting for the write. Use it for entries that a replay would add again after a crash. */
  add(entry: FamilyEntry): void {
    this.record.add(entry);
    this.#enqueue(entry);
  }

  /** Adds an entry that must be stored before a later step starts. Resolves when it is stored. */
  save(entry: FamilyEntry): Promise<void> {
    this.record.add(entry);
    const written = Promise.all([this.#required, this.#write([...this.#unsent.splice(0), entry])]).then(() => {
      if (this.#required === written) this.#required = undefined;
    });
    // Callers need not await the promise: `saved()` reports a failed write.
    written.catch(() => undefined);
    this.#required = written;
    return written;
  }

  /** Resolves when the entries of all calls of `save` so far are stored. */
  saved(): Promise<void> | undefined {
    return this.#required;
  }

  /** Resolves when all entries are stored. */
  async close(): Promise<void> {
    await Promise.all([this.#required, this.#flushing, this.#write(this.#unsent.splice(0))]);
  }

  /**
   * Lets a request carry the entries that are not written yet. They are written on their own if it fails or is slow.
   * Requests can overtake each other, so one that follows entries in flight waits for them.
   */
  async sendWith<T>(send: (entries: readonly FamilyEntry[]) => Promise<T>): Promise<T> {
    const entries = this.#unsent.splice(0);
    if (this.#inFlight !== undefined) {
      if (entries.length > 0) this.#flush(() => this.#write(entries));
      await this.#inFlight;
      return send([]);
    }
    const sending = send(entries);
    if (entries.length > 0) this.#flush(() => this.#track(this.#writeUnlessCarried(entries, sending)));
    return sending;
  }

  hasFailure(step: string): boolean {
    return this.record.list('failure', step).at(-1)?.run === this.record.run;
  }

  findFailure(key: string): TaskFailure | undefined {
    const stored = this.#failures.get(key);
    if (stored === undefined) return undefined;
    const { step: _, run: __, ...failure } = stored;
    return { diagnostics: { error: failure.message }, ...failure, kind: 'failed' };
  }

  /** Records a failure that a replay could not read from a task of the workflow. */
  saveFailure(failure: TaskFailure): TaskFailure {
    const { diagnostics, message, ...rest } = failure;
    const step = readKeyStep(failure.key);
    const details = this.hasFailure(step)
      ? { message: message.slice(0, MESSAGE_CHARACTERS_MAX) }
      : {
          message: message.slice(0, FIRST_MESSAGE_CHARACTERS_MAX),
          diagnostics: { ...diagnostics, error: diagnostics?.error?.slice(0, FIRST_MESSAGE_CHARACTERS_MAX) },
        };
    const entry: StepFailure = { ...rest, ...details, kind: 'failure', step, run: this.record.run };
    this.#failures.set(entry.key, entry);
    void this.save(entry);
    return failure;
  }

  #enqueue(entry: FamilyEntry): void {
    const isScheduled = this.#unsent.length > 0;
    this.#unsent.push(entry);
    if (isScheduled) return;
    this.#flush(async () => {
      await new Promise(setImmediate);
      await this.#write(this.#unsent.splice(0));
    });
  }

  /** Runs a write that only `close()` awaits. */
  #flush(write: () => Promise<void>): void {
    const { suspender } = this.#options;
    this.#flushing = Promise.all([this.#flushing, suspender?.work(write) ?? write()]).then(() => undefined);
    // Prevents an unhandled rejection. `close()` reports a failed write.
    this.#flushing.catch(() => undefined);
  }

  async #writeUnlessCarried(entries: readonly FamilyEntry[], sending: Promise<unknown>): Promise<void> {
    this.#carried = [...entries];
    const isStored = await withTimeout(
      sending.then(() => true).catch(() => false),
      CARRY_MS_MAX,
    );
    const carried = this.#carried.splice(0);
    if (isStored !== true) await this.#write(carried);
  }

  /** Repeats the carried entries first. If they were written later, they would replace newer ones. */
  async #write(added: readonly FamilyEntry[]): Promise<void> {
    if (added.length === 0) return;
    const entries = [...this.#carried.splice(0), ...added];
    await this.#track(this.#options.requester.request({ do: 'record', entries }));
  }

  #track(write: Promise<void>): Promise<void> {
    const inFlight = Promise.allSettled([this.#inFlight, write]).then(() => {
      if (this.#inFlight === inFlight) this.#inFlight = undefined;
    });
    this.#inFlight = inFlight;
    return write;
  }
}
