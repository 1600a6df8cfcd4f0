import type { Journal } from '@reeve/attempts/journal/journal';
import { DurableWaits, toInterrupted } from '@reeve/durable/calls/durable-waits';
import type { Suspender } from '@reeve/durable/engine/suspender';
import { JournalEntries } from '@reeve/durable/journal/journal-entries';
import type { FamilyRecord, JournalEntry, TaskId } from '@reeve/tasks';
import { hasPassed, listSignals, type StepName, type WaitStep, waitEntryName } from '@reeve/workflows';
import type { RetryingRequester } from './retrying-requester.ts';

export interface StepWaitsOptions {
  readonly journal: Journal;
  readonly suspender: Suspender;
  readonly requester: RetryingRequester;
  readonly record: FamilyRecord;
}

interface StepWait {
  readonly name: StepName;
  readonly step: WaitStep;
  /** The length of the sleep, or the timeout. */
  readonly durationMs: number | undefined;
  /** Whether a timeout in an earlier run is kept as the step's outcome, instead of waiting again. */
  readonly keepsFailure: boolean;
  /** The earliest run whose wait may be used, and the earliest whose pending signals may. */
  readonly sinceRun: number;
  readonly signalsSinceRun: number;
  /** Interrupts the wait. */
  readonly stop: AbortSignal;
  /** Called when the wait of this run begins. */
  readonly onWait: () => void;
}

interface EndedWait {
  /** Undefined if the wait was stopped before it began. */
  readonly entry: JournalEntry | undefined;
  /** The run in which the workflow waited. */
  readonly run: number;
}

/** Runs the sleep and signal steps of a workflow. */
export class StepWaits {
  readonly #options: StepWaitsOptions;
  /** Loaded on first use, so that a workflow without these steps needs no journal. */
  #entries: Promise<JournalEntries> | undefined;
  /** The journals of other tasks that the record refers to. */
  readonly #journals = new Map<TaskId, Promise<readonly JournalEntry[]>>();

  constructor(options: StepWaitsOptions) {
    this.#options = options;
  }

  /** Idempotent: a later attempt of the same run continues the same wait. */
  async run({
    name,
    step,
    durationMs,
    keepsFailure,
    sinceRun,
    signalsSinceRun,
    stop,
    onWait,
  }: StepWait): Promise<EndedWait> {
    const { journal, suspender, record } = this.#options;
    const { run } = record;
    this.#entries ??= suspender.work(async () => new JournalEntries(journal, (await journal.load()).entries));
    const entries = await this.#entries;
    const earlier = await this.#findLatest(entries, name);
    const stands = (entry: JournalEntry) => hasPassed(entry) || (keepsFailure && entry.state === 'succeeded');
    if (earlier !== undefined && earlier.run >= sinceRun && stands(earlier.entry)) return earlier;
    const generation =
      earlier === undefined ? 0 : toGeneration(earlier.entry, { isOutdated: earlier.run < signalsSinceRun });
    const request = { name: waitEntryName(name, run), signals: listSignals(step), durationMs, generation };
    if (earlier?.run !== run && !stop.aborted) onWait();
    const waits = new DurableWaits({ journal, entries, suspender, sinceRun: Math.max(-1, signalsSinceRun) });
    const entry = await waits.run(request, stop);
    if (entry.state !== 'pending') return { entry, run };
    if (entries.find(entry.name) === undefined) return { entry: undefined, run };
    return { entry: await suspender.work(() => entries.record(toInterrupted(entry, journal.now()))), run };
  }

  async #findLatest(own: JournalEntries, step: StepName): Promise<{ entry: JournalEntry; run: number } | undefined> {
    const { record, requester } = this.#options;
    for (let run = record.run; run >= 0; run -= 1) {
      const entry = own.find(waitEntryName(step, run));
      if (entry !== undefined) return { entry, run };
    }
    const foreign = record.list('wait', step).at(-1);
    if (foreign === undefined) return undefined;
    const { taskId, name, run } = foreign;
    const entries = this.#journals.getOrInsertComputed(taskId, () => requester.request({ do: 'read_waits', taskId }));
    const entry = (await entries).find((one) => one.name === name);
    return entry && { entry, run };
  }
}

/**
 * A wait behind a step that has run again refuses the answers to its earlier request. If a signal without `wait` has ended that
 * request, the operator has asked for that signal again.
 */
function toGeneration(earlier: JournalEntry, { isOutdated }: { readonly isOutdated: boolean }): number {
  const { kind, generation = 0, signal, answered } = earlier;
  const isDiscarded = kind === 'signal' && isOutdated && (signal === undefined || answered === true);
  return generation + (isDiscarded ? 1 : 0);
}
