import type { FamilyRecord, StepEnd } from '@reeve/tasks';
import type { Dependencies } from './dependencies.ts';
import type { StepOutcome } from './step-outcome.ts';
import { isCleanupStep, type StepName, type Workflow } from './workflow.ts';

/** Stands for all runs. */
export const ANY_RUN = Number.NEGATIVE_INFINITY;

export interface StepRunsOptions {
  readonly workflow: Workflow;
  readonly dependencies: Dependencies;
  readonly record: FamilyRecord;
}

/**
 * Decides which earlier tasks and waits of a step still count. A step starts over when a retry resets it, and after a
 * dependency that has run again, unless that one was only redone after its undo. A clean-up step starts over in either case.
 */
export class StepRuns {
  readonly #options: StepRunsOptions;
  /** The latest run in which each step, or a step before it, has executed or was stopped. */
  readonly #changed = new Map<StepName, number>();
  /** The latest run in which each step has executed. A skipped step takes the value of its dependencies. */
  readonly #executed = new Map<StepName, number>();
  /** For a step that has an undo step, the first run in which it had a task. */
  readonly #first = new Map<StepName, number>();

  constructor(options: StepRunsOptions) {
    this.#options = options;
  }

  /** The earliest run whose tasks the step may reuse. Its dependencies must have finished. */
  since(name: StepName): number {
    const step = this.#options.workflow.steps[name];
    return this.#readCauses(name, step && isCleanupStep(step) ? this.#changed : this.#executed);
  }

  /** The latest earlier run that has built on the failures of a step or its items. Those failures stand. */
  findToleratingRun(name: StepName): number | undefined {
    const { record } = this.#options;
    const run = record.list('tolerated', name).findLast((entry) => entry.run < record.run)?.run;
    return run !== undefined && run >= this.since(name) ? run : undefined;
  }

  begin(name: StepName): void {
    this.#executed.set(name, this.since(name));
    this.#changed.set(name, this.#readCauses(name, this.#changed));
  }

  /** Records that the outcome of the step comes from this run or a later one. */
  count(name: StepName, run: number): void {
    for (const runs of [this.#executed, this.#changed]) runs.set(name, Math.max(run, runs.get(name) ?? run));
  }

  countFirst(name: StepName, run: number): void {
    this.#first.set(name, Math.min(run, this.#first.get(name) ?? run));
  }

  /** Returns the entry that records the end of the step in this run. */
  finish(name: StepName, outcome: StepOutcome, { isUndoable }: { readonly isUndoable: boolean }): StepEnd {
    const { workflow, record } = this.#options;
    if (outcome.kind === 'skipped' && outcome.why === 'stopped') this.#changed.set(name, record.run);
    const step = workflow.steps[name];
    const first = outcome.kind === 'succeeded' ? this.#first.get(name) : this.since(name);
    if (isUndoable && step && !isCleanupStep(step) && first !== undefined) this.#executed.set(name, first);
    const [executedIn = ANY_RUN, changedIn = ANY_RUN] = [this.#executed.get(name), this.#changed.get(name)];
    return {
      kind: 'end',
      step: name,
      run: record.run,
      state: outcome.kind === 'skipped' ? outcome.why : outcome.kind,
      ...(outcome.kind === 'failed' && outcome.isAllowed === true && { isAllowed: true }),
      ...(executedIn > ANY_RUN && { executedIn }),
      ...(changedIn > ANY_RUN && { changedIn }),
    };
  }

  /** Takes the end of a step from the record, in place of `begin`, `count` and `finish`. */
  recall({ step, executedIn = ANY_RUN, changedIn = ANY_RUN }: StepEnd): void {
    this.#executed.set(step, executedIn);
    this.#changed.set(step, changedIn);
  }

  #readCauses(name: StepName, runs: ReadonlyMap<StepName, number>): number {
    const { dependencies, record } = this.#options;
    const resetIn = record.list('reset', name).at(-1)?.run ?? ANY_RUN;
    return Math.max(resetIn, ...(dependencies.get(name) ?? []).flatMap((other) => runs.get(other) ?? []));
  }
}
