/* Finds a step of a version 3 workflow that needs two branches of which at most one is taken. */

import { areExclusive, isItemCondition } from '../condition.ts';
import { sortTopologically } from '../dependencies.ts';
import { findNeeds } from '../steps/step-needs.ts';
import type { StepRules } from '../steps/step-rules.ts';
import { type AnyStep, type Condition, isCleanupStep, type StepName, type Workflow } from '../workflow.ts';

/** Something that holds whenever a branch is taken. `step` is the first step of that branch. */
interface Fact {
  readonly step: StepName;
  readonly condition: Condition;
}

/** Keyed by the JSON of each fact's condition. */
type Facts = ReadonlyMap<string, Fact>;

export interface ExclusiveSteps {
  readonly name: StepName;
  readonly branches: readonly [StepName, StepName];
}

/** Bounds the time of the check. Dropping facts can hide a conflict, but never reports a false one. */
const FACTS_MAX = 50;

export function findExclusiveSteps(workflow: Workflow, rules: StepRules): ExclusiveSteps | undefined {
  const started = new Map<StepName, Facts>();
  const toFailure = (name: StepName): Condition => ({ value: { $failed: name }, exists: true });
  const listStarted = (name: StepName) => [...(started.get(name) ?? [])];
  const listSucceeded = (name: StepName) => [
    ...listStarted(name),
    ...(rules.findFallback(name) === undefined ? [] : toEntries(name, { not: toFailure(name) })),
  ];
  const listCommon = ([first = '', ...others]: readonly StepName[]) =>
    listSucceeded(first).filter(([key]) => others.every((other) => started.get(other)?.has(key)));
  for (const name of sortTopologically(rules.dependencies)) {
    const step = workflow.steps[name] as AnyStep;
    const { when, fallbackFor } = step;
    const { after = [], results = [] } = isCleanupStep(step) ? {} : findNeeds(step, workflow);
    const entries = [
      ...after.filter((other) => other !== fallbackFor).flatMap(listSucceeded),
      ...results.flatMap(listCommon),
      ...(fallbackFor === undefined ? [] : [...listStarted(fallbackFor), ...toEntries(name, toFailure(fallbackFor))]),
      ...(when === undefined || isItemCondition(when) ? [] : toEntries(name, when)),
    ];
    const facts = new Map<string, Fact>();
    for (const [key, fact] of entries) {
      if (facts.has(key) || facts.size === FACTS_MAX) continue;
      const rival = [...facts.values()].find(({ condition }) => areExclusive(condition, fact.condition));
      if (rival !== undefined) return { name, branches: [rival.step, fact.step] };
      facts.set(key, fact);
    }
    started.set(name, facts);
  }
  return undefined;
}

function toEntries(step: StepName, condition: Condition): readonly (readonly [string, Fact])[] {
  return condition.all?.flatMap((part) => toEntries(step, part)) ?? [[JSON.stringify(condition), { step, condition }]];
}
