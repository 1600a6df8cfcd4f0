import { type ChildLink, type FamilyRecord, readSubmitRun, type StepEnd } from '@reeve/tasks';
import type { StepName, Workflow } from '../workflow.ts';
import { readKeyStep } from './step-task.ts';

/** Stands for all runs. */
export const ANY_RUN = Number.NEGATIVE_INFINITY;

/** Finds in the record of a workflow the task and the undo that count for a step or an item. */
export class StepLinks {
  readonly #record: FamilyRecord;
  /** By the step that they undo. */
  readonly #undoSteps = new Map<StepName, StepName>();

  constructor({ steps }: Workflow, record: FamilyRecord) {
    this.#record = record;
    for (const [name, { undoes }] of Object.entries(steps)) if (undoes !== undefined) this.#undoSteps.set(undoes, name);
  }

  /** The run in which a retry has last started the step or item over. Earlier tasks and waits do not count. */
  since(key: string): number {
    const findReset = (name: string) => this.#record.list('reset', name).at(-1)?.run ?? ANY_RUN;
    return Math.max(findReset(key), findReset(readKeyStep(key)));
  }

  /** The latest task of a step or item, even if it was undone. */
  findTask(key: string): ChildLink | undefined {
    return this.#record.listTasks(key, this.since(key))[0];
  }

  /** The latest task of a step, or of each of its items. */
  listTasks(name: StepName): readonly ChildLink[] {
    return this.#record.listKeys(name).flatMap((key) => this.findTask(key) ?? []);
  }

  findUndoStep(name: StepName): StepName | undefined {
    return this.#undoSteps.get(name);
  }

  /** The task that undoes this one. From its submit on, the undo has begun. */
  findUndo({ key, run }: ChildLink): ChildLink | undefined {
    const name = readKeyStep(key);
    const undoStep = this.#undoSteps.get(name);
    const undo = undoStep === undefined ? undefined : this.findTask(undoStep + key.slice(name.length));
    return undo !== undefined && readSubmitRun(undo) >= run ? undo : undefined;
  }

  /** The latest success or failure of a step. A skip changes nothing about its work. */
  findOutcome(name: StepName): StepEnd | undefined {
    const end = this.#record.list('end', name).findLast(({ state }) => state === 'succeeded' || state === 'failed');
    return end !== undefined && end.run >= this.since(name) ? end : undefined;
  }

  /** The digest of the list that the tasks of a step belong to, if any of them counts. */
  findDigest(name: StepName): string | undefined {
    const list = this.#record.list('list', name).at(-1);
    return list !== undefined && list.run >= this.since(name) ? list.digest : undefined;
  }

  /** Whether the retry that began this run has left the failures of a step or its items as they are. */
  keepsFailures(name: StepName): boolean {
    return this.#record.list('kept', name).at(-1)?.run === this.#record.run;
  }

  /** The earliest run whose task this run may use. A task that an earlier run has undone is replaced. */
  sinceUndo(key: string): number {
    const link = this.findTask(key);
    const undo = link && this.findUndo(link);
    if (undo === undefined || readSubmitRun(undo) === this.#record.run) return this.since(key);
    return readSubmitRun(undo) + 1;
  }
}
