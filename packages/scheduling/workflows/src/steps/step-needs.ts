/* What a step of a version 3 workflow needs of other steps, beyond waiting for them. */

import { listComparisons, listOperands } from '../condition.ts';
import { findTarget, listTaskValues } from '../dependencies.ts';
import { isReference } from '../reference.ts';
import type { AnyStep, Reference, StepName, Workflow } from '../workflow.ts';

/** Steps of which at least one must succeed. */
export type Alternatives = readonly StepName[];

export interface StepNeeds {
  /** Each must succeed, or fail with `allowFailure`. */
  readonly after: readonly StepName[];
  /** Its `afterAny`, and the steps whose results it cannot do without. */
  readonly results: readonly Alternatives[];
}

export function findNeeds(step: AnyStep, workflow: Workflow): StepNeeds {
  const { after = [], afterAny = [], fallbackFor, when, envFrom = {} } = step;
  // A test of whether a step has a result does not need one.
  const tests = listComparisons(when).filter(
    ({ value, exists }) => exists === undefined || !isReference(value) || value.$from.includes('.'),
  );
  const variables = Object.values(envFrom).map(($from) => ({ $from }));
  // Conditions and `envFrom` read a missing result as null, which is what a join or a fallback has to expect.
  const lenient = listSources([tests.flatMap(listOperands), variables], workflow).filter(
    (sources) => !sources.every((name) => afterAny.includes(name) || name === fallbackFor),
  );
  const join = afterAny.length === 0 ? [] : [afterAny];
  return { after: [after].flat(), results: [...join, ...listSources(listTaskValues(step), workflow), ...lenient] };
}

/** Lists the steps whose skip always skips this step too. */
export function listRequired(step: AnyStep, workflow: Workflow): readonly StepName[] {
  const { after, results } = findNeeds(step, workflow);
  return [step.fallbackFor ?? [], after, ...results.filter((sources) => sources.length === 1)].flat();
}

/** Lists, for each reference that fails without the result of a step, the steps that can supply it. */
export function listSources(value: unknown, workflow: Workflow): readonly Alternatives[] {
  if (isReference(value)) {
    const sources = followDefaults(value, workflow);
    return sources === undefined ? [] : [sources];
  }
  if (typeof value !== 'object' || value === null) return [];
  return Object.values(value).flatMap((part) => listSources(part, workflow));
}

function followDefaults(reference: Reference, workflow: Workflow): Alternatives | undefined {
  const target = findTarget(reference.$from, workflow);
  if (target?.part !== 'result') return undefined;
  if (!('default' in reference)) return [target.step];
  const others = isReference(reference.default) ? followDefaults(reference.default, workflow) : undefined;
  return others && [target.step, ...others];
}
