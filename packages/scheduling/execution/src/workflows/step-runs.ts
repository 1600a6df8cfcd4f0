import { isCleanupStep, type StepName, type StepOutcome, type Workflow, type WorkflowState } from '@reeve/workflows';

/**
 * Tracks the runs of a workflow that the outcomes of its steps come from, to tell which earlier tasks a step may reuse. A
 * step runs again after a dependency that has run again, unless that one was only redone after its undo. A clean-up step
 * runs again in either case.
 */
export class StepRuns {
  readonly #workflow: Workflow;
  readonly #state: WorkflowState;
  /** The latest run in which each step, or a step before it, has executed or was stopped. */
  readonly #latest = new Map<StepName, number>();
  /** The latest run in which each step has executed. A skipped step takes the value of its dependencies. */
  readonly #executed = new Map<StepName, number>();
  /** For a step that has an undo step, the first run in which it had a task. */
  readonly #first = new Map<StepName, number>();

  constructor(workflow: Workflow, state: WorkflowState) {
    this.#workflow = workflow;
    this.#state = state;
  }

  /** The earliest run whose tasks the step may reuse; -Infinity for any. Its dependencies must have finished. */
  since(name: StepName): number {
    const step = this.#workflow.steps[name];
    return this.#readDependencies(name, step && isCleanupStep(step) ? this.#latest : this.#executed);
  }

  begin(name: StepName): void {
    this.#executed.set(name, this.since(name));
    this.#latest.set(name, this.#readDependencies(name, this.#latest));
  }

  /** Records that the outcome of the step comes from this run or a later one. */
  count(name: StepName, run: number): void {
    for (const runs of [this.#executed, this.#latest]) runs.set(name, Math.max(run, runs.get(name) ?? run));
  }

  countFirst(name: StepName, run: number): void {
    this.#first.set(name, Math.min(run, this.#first.get(name) ?? run));
  }

  finish(
    name: StepName,
    outcome: StepOutcome,
    { run, isUndoable }: { readonly run: number; readonly isUndoable: boolean },
  ): void {
    if (outcome.kind === 'skipped' && outcome.why === 'stopped') this.#latest.set(name, run);
    const step = this.#workflow.steps[name];
    if (!isUndoable || (step && isCleanupStep(step))) return;
    const first = outcome.kind === 'succeeded' ? this.#first.get(name) : this.since(name);
    if (first !== undefined) this.#executed.set(name, first);
  }

  #readDependencies(name: StepName, runs: ReadonlyMap<StepName, number>): number {
    return Math.max(...(this.#state.dependencies.get(name) ?? []).flatMap((other) => runs.get(other) ?? []));
  }
}
