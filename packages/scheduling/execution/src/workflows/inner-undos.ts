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

/**
 * Tracks the steps whose task is a nested workflow or durable task with an undo that failed or never ran. Such a task
 * may only be resumed: a new task would repeat work that was never reversed.
 */
export class InnerUndos {
  readonly #options: InnerUndosOptions;
  /** By step name: the oldest task of an earlier run that has such an undo. */
  readonly #earlier = new Map<StepName, ChildLink>();
  /** The steps and items whose latest task has such an undo. */
  readonly #keys = new Set<string>();

  constructor(options: InnerUndosOptions) {
    this.#options = options;
  }

  get steps(): readonly StepName[] {
    return [...new Set(Array.from(this.#keys, readKeyStep))].sort();
  }

  /**
   * Loads the tasks of earlier runs that have such an undo. Returns a failure if this workflow has since undone one of
   * them with its own undo step, because that task can then be neither resumed nor replaced.
   */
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

  /** Records whether the latest task of a step or item has such an undo. */
  note(key: string, { undoFailed }: { readonly undoFailed: boolean }): void {
    if (undoFailed) this.#keys.add(key);
    else this.#keys.delete(key);
  }

  /**
   * Returns a failure if this run would skip a step whose earlier task has such an undo. A skip after a failure or halt
   * is allowed, because the next retry can still resume the task.
   */
  findSkipped(name: StepName, skip: SkipReason | undefined): TaskFailure | undefined {
    const link = this.#earlier.get(name);
    const isSkipped = skip !== undefined && skip !== 'stopped' && skip !== 'upstream_failed';
    return link && isSkipped ? toFailure(link, 'be skipped') : undefined;
  }

  /**
   * Returns a failure if a step whose earlier task has such an undo would get a new task, because it starts over or was
   * undone. Call it after the step's dependencies have finished.
   */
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
