import type { ScheduleTick } from '@reeve/tasks';
import { isConditionMet, isItemCondition } from './condition.ts';
import { type Dependencies, findDependencies } from './dependencies.ts';
import type { Scope } from './reference.ts';
import { isUnsuccessful, type SkipReason, type StepOutcome } from './step-outcome.ts';
import { type AnyStep, isCleanupStep, StepError, type StepName, type Workflow, type WorkflowRun } from './workflow.ts';

/** A step whose dependencies have all finished. */
export interface ReadyStep {
  readonly name: StepName;
  readonly step: AnyStep;
  /** Set if the step is skipped. */
  readonly skip?: SkipReason | undefined;
  /** Set if its condition cannot be evaluated. The step then fails without starting. */
  readonly error?: StepError;
}

/** The state of one workflow run. It decides which steps run next from the outcomes of the others. */
export class WorkflowState {
  /** Without the undo steps, which never become ready. */
  readonly dependencies: Dependencies;
  readonly scope: Scope;
  readonly #workflow: Workflow;
  readonly #dependents = new Map<StepName, StepName[]>();
  readonly #unfinishedDependencies = new Map<StepName, number>();
  readonly #outcomes = new Map<StepName, StepOutcome>();
  readonly #ready: StepName[] = [];
  #isHalted = false;

  constructor({ workflow, input }: WorkflowRun, tick?: ScheduleTick) {
    this.#workflow = workflow;
    const all = [...findDependencies(workflow)];
    this.dependencies = new Map(all.filter(([name]) => workflow.steps[name]?.undoes === undefined));
    this.scope = { input, schedule: tick && toScheduleValue(tick), steps: this.#outcomes };
    for (const [name, dependencies] of this.dependencies) {
      this.#unfinishedDependencies.set(name, dependencies.length);
      if (dependencies.length === 0) this.#ready.push(name);
      for (const other of dependencies) this.#dependents.set(other, [...(this.#dependents.get(other) ?? []), name]);
    }
  }

  /** Whether only clean-up steps may still start. */
  get isHalted(): boolean {
    return this.#isHalted;
  }

  /** The outcomes of the finished steps. */
  get outcomes(): ReadonlyMap<StepName, StepOutcome> {
    return this.#outcomes;
  }

  /**
   * Returns the steps that became ready since the last call, and finishes the skipped ones. The caller must finish a
   * `stopped` step, because an earlier attempt may have started it before the halt.
   */
  takeReady(): readonly ReadyStep[] {
    const steps: ReadyStep[] = [];
    for (let name = this.#ready.shift(); name !== undefined; name = this.#ready.shift()) {
      const step = this.#workflow.steps[name] as AnyStep;
      const ready: ReadyStep = { name, step, ...this.#decide(name, step) };
      steps.push(ready);
      if (ready.skip !== undefined && ready.skip !== 'stopped') this.finish(name, { kind: 'skipped', why: ready.skip });
    }
    return steps;
  }

  finish(name: StepName, outcome: StepOutcome): void {
    this.#outcomes.set(name, outcome);
    if (outcome.kind === 'failed' && this.#workflow.onFailure !== 'continue') this.#isHalted = true;
    for (const dependent of this.#dependents.get(name) ?? []) {
      const remaining = (this.#unfinishedDependencies.get(dependent) as number) - 1;
      this.#unfinishedDependencies.set(dependent, remaining);
      if (remaining === 0) this.#ready.push(dependent);
    }
  }

  /** Stops all but clean-up steps from starting. */
  halt(): void {
    this.#isHalted = true;
  }

  /** A halt changes only the steps that would start. A replay then skips the others as the first attempt did. */
  #decide(name: StepName, step: AnyStep): Pick<ReadyStep, 'skip' | 'error'> {
    const decision = this.#decideWithoutHalt(name, step);
    return decision.skip === undefined && this.#isHalted && !isCleanupStep(step) ? { skip: 'stopped' } : decision;
  }

  #decideWithoutHalt(name: StepName, step: AnyStep): Pick<ReadyStep, 'skip' | 'error'> {
    const outcomes = (this.dependencies.get(name) ?? []).map((other) => this.#outcomes.get(other) as StepOutcome);
    const skip = findSkipReason(step, outcomes);
    const { when } = step;
    if (skip !== undefined || when === undefined || isItemCondition(when)) return { skip };
    try {
      return isConditionMet(when, this.scope) ? {} : { skip: 'condition' };
    } catch (error) {
      if (error instanceof StepError) return { error };
      throw error;
    }
  }
}

/** Applies a step's `run` option to the outcomes of its dependencies. */
export function findSkipReason(
  { run = 'succeeded' }: AnyStep,
  outcomes: readonly StepOutcome[],
): SkipReason | undefined {
  if (run === 'finished') return undefined;
  if (run === 'failed') return outcomes.some((one) => one.kind === 'failed' && one.started) ? undefined : 'not_needed';
  if (run === 'unsuccessful') return outcomes.some(isUnsuccessful) ? undefined : 'not_needed';
  if (outcomes.some(isUnsuccessful)) return 'upstream_failed';
  return outcomes.some((one) => one.kind === 'skipped' && one.why === 'not_needed') ? 'not_needed' : undefined;
}

function toScheduleValue({ name, at, previousAt }: ScheduleTick): Scope['schedule'] {
  const previous = previousAt === undefined ? {} : { previousAt: new Date(previousAt).toISOString() };
  return { name, at: new Date(at).toISOString(), ...previous };
}
