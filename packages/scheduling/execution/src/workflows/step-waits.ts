import type { JournalEntry, TaskId } from '@reeve/tasks';
import { hasPassed, listSignals, type StepName, type WaitStep, waitEntryName } from '@reeve/workflows';
import { DurableWaits, toInterrupted } from '../durable/durable-waits.ts';
import type { Journal } from '../durable/journal.ts';
import { JournalEntries } from '../durable/journal-entries.ts';
import type { Suspender } from '../durable/suspender.ts';
import type { RetryingRequester } from './retrying-requester.ts';
import type { StepTasks } from './step-tasks.ts';

export interface StepWaitsOptions {
  readonly journal: Journal;
  readonly suspender: Suspender;
  readonly requester: RetryingRequester;
  readonly tasks: Pick<StepTasks, 'listRuns'>;
  /** The run number of the workflow. */
  readonly redriven: number;
}

interface StepWait {
  readonly name: StepName;
  readonly step: WaitStep;
  /** The length of the sleep, or the timeout. */
  readonly durationMs: number | undefined;
  /** Whether a timeout in an earlier run stands. */
  readonly keepsFailure: boolean;
  /** The earliest run whose wait may be reused. An approval in an older run was about other upstream results. */
  readonly sinceRun: number;
  /** Interrupts the wait. */
  readonly stop: AbortSignal;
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
  /** The journals of the failed tasks that a nested workflow continues. */
  readonly #predecessors = new Map<TaskId, Promise<readonly JournalEntry[]>>();

  constructor(options: StepWaitsOptions) {
    this.#options = options;
  }

  /** Idempotent: a later attempt of the same run continues the same wait. */
  async run({ name, step, durationMs, keepsFailure, sinceRun, stop }: StepWait): Promise<EndedWait> {
    const { journal, suspender, tasks, redriven } = this.#options;
    this.#entries ??= suspender.work(async () => new JournalEntries(journal, (await journal.load()).entries));
    const entries = await this.#entries;
    for (const [run, id] of await tasks.listRuns()) {
      if (run < sinceRun) break;
      const entryName = waitEntryName(name, id.redriven);
      const found = run < 0 ? await this.#findInPredecessor(id.taskId, entryName) : entries.find(entryName);
      if (found === undefined) continue;
      if (hasPassed(found) || (keepsFailure && found.state === 'succeeded')) return { entry: found, run };
      break;
    }
    const request = { name: waitEntryName(name, redriven), signals: listSignals(step), durationMs };
    const entry = await new DurableWaits({ journal, entries, suspender }).run(request, stop);
    if (entry.state !== 'pending') return { entry, run: redriven };
    if (entries.find(entry.name) === undefined) return { entry: undefined, run: redriven };
    return { entry: await suspender.work(() => entries.record(toInterrupted(entry, journal.now()))), run: redriven };
  }

  async #findInPredecessor(taskId: TaskId, name: string): Promise<JournalEntry | undefined> {
    const { requester } = this.#options;
    const entries = this.#predecessors.get(taskId) ?? requester.request<JournalEntry[]>({ do: 'read_waits', taskId });
    this.#predecessors.set(taskId, entries);
    return (await entries).find((entry) => entry.name === name);
  }
}
