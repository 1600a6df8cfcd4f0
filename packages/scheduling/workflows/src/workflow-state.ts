import type { ScheduleTick } from '@reeve/tasks';
import { isConditionMet, isItemCondition } from './condition.ts';
import type { Dependencies } from './dependencies.ts';
import type { Scope } from './reference.ts';
import { SKIP_MESSAGES, type SkipReason, type StepOutcome } from './steps/step-outcome.ts';
import { StepRules } from './steps/step-rules.ts';
import { type AnyStep, isCleanupStep, StepError, type StepName, type Workflow, type WorkflowRun } from './workflow.ts';

/** A step whose dependencies have all finished. */
export interface ReadyStep {
  readonly name: StepName;
  readonly step: AnyStep;
  /** Set if the step is skipped. */
  readonly skip?: SkipReason | undefined;
  /** Set if its condition cannot be evaluated, or it is a fallback that is needed and cannot run. The step then fails without starting. */
  readonly error?: StepError;
}

/** The state of one workflow run. It decides which steps run next from the outcomes of the others. */
export class WorkflowState {
  /** Without the undo steps, which never become ready. */
  readonly dependencies: Dependencies;
  readonly rules: StepRules;
  readonly scope: Scope;
  readonly #workflow: Workflow;
  readonly #dependents = new Map<StepName, StepName[]>();
  readonly #unfinishedDependencies = new Map<StepName, number>();
  readonly #outcomes = new Map<StepName, StepOutcome>();
  readonly #ready: StepName[] = [];
  #isHalted = false;

  constructor({ workflow, input }: WorkflowRun, tick?: ScheduleTick) {
    this.#workflow = workflow;
    this.rules = new StepRules(workflow);
    const all = [...this.rules.dependencies];
    this.dependencies = new Map(all.filter(([name]) => workflow.steps[name]?.undoes === undefined));
    this.scope = { input, schedule: tick && toScheduleValue(tick), steps: this.#outcomes };
    for (const [name, dependencies] of this.dependencies) {
      this.#unfinishedDependencies.set(name, dependencies.length);
      if (dependencies.length === 0) this.#ready.push(name);
      for (const other of dependencies) this.#dependents.getOrInsert(other, []).push(name);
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
    if (outcome.kind === 'failed' && !outcome.isAllowed && this.#workflow.onFailure !== 'continue')
      this.#isHalted = true;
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

  /**
   * Applies a halt only to steps that would start. A replay then skips the other steps for the same reason as the first
   * attempt.
   */
  #decide(name: StepName, step: AnyStep): Pick<ReadyStep, 'skip' | 'error'> {
    const decision = this.#decideWithoutHalt(name, step);
    return decision.skip === undefined && this.#isHalted && !isCleanupStep(step) ? { skip: 'stopped' } : decision;
  }

  #decideWithoutHalt(name: StepName, { when, fallbackFor }: AnyStep): Pick<ReadyStep, 'skip' | 'error'> {
    let skip = this.rules.findSkip(name, this.#outcomes)?.why;
    try {
      if (skip === undefined && when !== undefined && !isItemCondition(when) && !isConditionMet(when, this.scope))
        skip = 'condition';
    } catch (error) {
      if (error instanceof StepError) return { error };
      throw error;
    }
    const isNeeded = fallbackFor !== undefined && this.#outcomes.get(fallbackFor)?.kind === 'failed';
    if (!isNeeded || skip === undefined || skip === 'upstream_failed') return { skip };
    // Fail a fallback that is needed but skipped, or the workflow would succeed although neither step has done the
    // work.
    const message = `Step ${fallbackFor} failed, and its fallback cannot replace it: ${SKIP_MESSAGES[skip]}.`;
    return { error: new StepError({ code: 'value_invalid' }, message) };
  }
}

function toScheduleValue({ name, at, previousAt }: ScheduleTick): Scope['schedule'] {
  const previous = previousAt === undefined ? {} : { previousAt: new Date(previousAt).toISOString() };
  return { name, at: new Date(at).toISOString(), ...previous };
}
