import { eachLimited } from '@reeve/base';
import { type ChildLink, type FamilyRecord, readSubmitRun } from '@reeve/tasks';
import {
  findUndoState,
  listUndoPairs,
  listUndoSuspects,
  readKeyStep,
  type SkipReason,
  type StepName,
  type StepRuns,
  type Workflow,
} from '@reeve/workflows';
import { failedToStart, type TaskFailure } from './run-log.ts';
import type { StepHistory } from './step-history.ts';

export interface InnerUndosOptions {
  readonly workflow: Workflow;
  readonly record: FamilyRecord;
  readonly history: StepHistory;
  readonly runs: StepRuns;
}

const READS_IN_FLIGHT = 16;

/** Tracks the steps whose task has an undo inside that failed or never ran. A new task would repeat the work that this undo has left in place. */
export class InnerUndos {
  readonly #options: InnerUndosOptions;
  /** By step: the oldest such task of an earlier run. */
  readonly #earlier = new Map<StepName, ChildLink>();
  /** The steps and items whose latest task has such an undo. */
  readonly #keys = new Set<string>();

  constructor(options: InnerUndosOptions) {
    this.#options = options;
  }

  get steps(): readonly StepName[] {
    return [...new Set(Array.from(this.#keys, readKeyStep))].sort();
  }

  /** Reads what earlier runs have left. Returns why the run cannot begin: such a task cannot resume after its own undo step. */
  async recall(): Promise<TaskFailure | undefined> {
    const { workflow, record, history } = this.#options;
    const suspects = listUndoSuspects(workflow, record);
    await eachLimited(suspects, READS_IN_FLIGHT, async ({ key, taskId }) =>
      this.note(key, { undoFailed: await history.hasOpenUndo(taskId) }),
    );
    const links = suspects.filter(({ key }) => this.#keys.has(key)).sort((a, b) => readSubmitRun(b) - readSubmitRun(a));
    for (const link of links) this.#earlier.set(readKeyStep(link.key), link);
    for (const link of links) if (await this.#wasUndone(link)) return toFailure(link, 'start over after its undo step');
    return undefined;
  }

  /** Takes the outcome of the latest task of a step or item. */
  note(key: string, { undoFailed }: { readonly undoFailed: boolean }): void {
    if (undoFailed) this.#keys.add(key);
    else this.#keys.delete(key);
  }

  /** Returns why a step cannot be skipped. A run that has failed or stopped before it leaves the step to the next one. */
  findSkipped(name: StepName, skip: SkipReason | undefined): TaskFailure | undefined {
    const link = this.#earlier.get(name);
    const isSkipped = skip !== undefined && skip !== 'stopped' && skip !== 'upstream_failed';
    return link && isSkipped ? toFailure(link, 'be skipped') : undefined;
  }

  /** Returns why a step cannot run: its tasks no longer count. Its dependencies must have finished. */
  async findRestarted(name: StepName): Promise<TaskFailure | undefined> {
    const link = this.#earlier.get(name);
    if (link === undefined) return undefined;
    const startsOver = this.#options.runs.since(name) > readSubmitRun(link) || (await this.#wasUndone(link));
    return startsOver ? toFailure(link, 'start over') : undefined;
  }

  has(name: StepName): boolean {
    return this.#earlier.has(name);
  }

  async #wasUndone(link: ChildLink): Promise<boolean> {
    const { workflow, record, history } = this.#options;
    const [name, sinceRun] = [readKeyStep(link.key), readSubmitRun(link)];
    const pair = listUndoPairs(workflow).find(({ undoneName }) => undoneName === name);
    if (pair === undefined) return false;
    const tasks = await history.listPast({ key: link.key, sinceRun }, record.run);
    const undos = await history.listPast({ key: pair.name + link.key.slice(name.length), sinceRun }, record.run - 1);
    return findUndoState({ tasks, undos }).sinceRun > sinceRun;
  }
}

function toFailure({ key, taskId }: ChildLink, action: string): TaskFailure {
  const name = readKeyStep(key);
  const message = `It cannot ${action}, because an undo in its task ${taskId} has failed or not run. Reverse that work yourself, and retry with --from ${name}.`;
  return { ...failedToStart(name, message), undoFailed: true };
}
