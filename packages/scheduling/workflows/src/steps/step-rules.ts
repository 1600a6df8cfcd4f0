import { type Dependencies, findDependencies } from '../dependencies.ts';
import { type AnyStep, hasBranching, type StepName, type Workflow } from '../workflow.ts';
import { findNeeds } from './step-needs.ts';
import { isUnsuccessful, SKIP_MESSAGES, type SkipReason, type StepOutcome } from './step-outcome.ts';

/** Why a step does not run, and the dependencies that are to blame. */
export interface Skip {
  readonly why: SkipReason;
  readonly causes: readonly StepName[];
}

export function describeSkip({ why, causes }: Skip): string {
  const [cause, other] = causes;
  if (cause === undefined) return SKIP_MESSAGES[why];
  if (why === 'not_needed') return `${cause} has succeeded`;
  if (why === 'upstream_failed' || other === undefined) return `it needs ${cause}, which has not succeeded`;
  return `none of ${causes.join(', ').slice(0, 200)} has succeeded`;
}

/** Decides from the outcomes of its dependencies whether a step runs, and what its failure means for the workflow. */
export class StepRules {
  readonly dependencies: Dependencies;
  readonly #workflow: Workflow;
  /** By the step that they replace. */
  readonly #fallbacks = new Map<StepName, StepName>();

  constructor(workflow: Workflow) {
    this.#workflow = workflow;
    this.dependencies = findDependencies(workflow);
    for (const [name, { fallbackFor }] of Object.entries(workflow.steps))
      if (fallbackFor !== undefined) this.#fallbacks.set(fallbackFor, name);
  }

  /** Whether the workflow continues after the step has failed. */
  mayFail(name: StepName): boolean {
    return this.#workflow.steps[name]?.allowFailure === true || this.#fallbacks.has(name);
  }

  findFallback(name: StepName): StepName | undefined {
    return this.#fallbacks.get(name);
  }

  /** Returns undefined if the step may run as far as its dependencies go. They must all have an outcome. */
  findSkip(name: StepName, outcomes: ReadonlyMap<StepName, StepOutcome>): Skip | undefined {
    const step = this.#workflow.steps[name] as AnyStep;
    const { run = 'succeeded' } = step;
    const select = (test: (outcome: StepOutcome) => boolean) =>
      (this.dependencies.get(name) ?? []).filter((other) => test(outcomes.get(other) as StepOutcome));
    if (run === 'finished') return undefined;
    if (run !== 'succeeded') {
      const triggers = select(run === 'failed' ? (one) => one.kind === 'failed' && one.started : isUnsuccessful);
      return triggers.length > 0 ? undefined : { why: 'not_needed', causes: [] };
    }
    const failed = select((one) => isUnsuccessful(one) && !(one.kind === 'failed' && one.isAllowed === true));
    if (failed.length > 0) return { why: 'upstream_failed', causes: failed };
    if (hasBranching(this.#workflow)) return this.#findUntakenBranch(step, outcomes);
    const unneeded = select((one) => one.kind === 'skipped' && one.why === 'not_needed');
    return unneeded.length > 0 ? { why: 'not_needed', causes: [] } : undefined;
  }

  /**
   * Returns why a step is skipped for being on a branch that was not taken. Call it only if all failed dependencies may
   * fail.
   */
  #findUntakenBranch(step: AnyStep, outcomes: ReadonlyMap<StepName, StepOutcome>): Skip | undefined {
    const { fallbackFor } = step;
    const kindOf = (other: StepName) => outcomes.get(other)?.kind;
    if (fallbackFor !== undefined && kindOf(fallbackFor) !== 'failed')
      return { why: kindOf(fallbackFor) === 'succeeded' ? 'not_needed' : 'upstream_skipped', causes: [fallbackFor] };
    const { after, results } = findNeeds(step, this.#workflow);
    const isOffPath = (other: StepName) =>
      kindOf(other) === 'skipped' || (kindOf(other) === 'failed' && this.#fallbacks.has(other));
    const missed = after.filter((other) => other !== fallbackFor && isOffPath(other));
    const causes =
      missed.length > 0
        ? missed.slice(0, 1)
        : results.find((sources) => sources.every((other) => kindOf(other) !== 'succeeded'));
    return causes && { why: 'upstream_skipped', causes };
  }
}
