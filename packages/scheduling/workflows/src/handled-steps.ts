import { FamilyRecord, type Tags } from '@reeve/tasks';
import { findPassedCleanUps } from './passed-clean-ups.ts';
import { StepRules } from './step-rules.ts';
import { chooseTagNames, readKeyStep, readStepTags } from './step-task.ts';
import { isCleanupStep, type StepName, type Workflow } from './workflow.ts';

/**
 * Why a child must not run again without its parent. `handled`: the parent has replaced it, or has undone the work around
 * it. `cleanedUp`: a hand-written clean-up may have done so.
 */
export type ParentReaction = 'handled' | 'cleanedUp';

/** Returns a function that tells how the workflow has reacted to the task with these tags. */
export function buildReactionFinder(
  workflow: Workflow,
  { record, hasSucceeded }: { readonly record: FamilyRecord; readonly hasSucceeded: boolean },
): (tags: Tags) => ParentReaction | undefined {
  const { steps } = workflow;
  const rules = new StepRules(workflow);
  const tagNames = chooseTagNames(workflow);
  const entries = record.entries.filter(({ run }) => run === record.run);
  const hasUndone = entries.some((one) => one.kind === 'child' && steps[readKeyStep(one.key)]?.undoes !== undefined);
  // The link of a clean-up counts even if its task has been deleted.
  const cleanUps = findPassedCleanUps(workflow, hasSucceeded ? new FamilyRecord(record, entries) : record, () => true);
  // The steps whose failure a clean-up has reacted to. A `run: finished` clean-up does not count: it also runs after a
  // success.
  const answered = new Set(
    cleanUps.flatMap((name) => (steps[name]?.run === 'finished' ? [] : (rules.dependencies.get(name) ?? []))),
  );
  for (const name of answered) for (const other of rules.dependencies.get(name) ?? []) answered.add(other);
  const submitted = new Set(Array.from(record.keys, readKeyStep));
  const isReplaced = (name: StepName): boolean => {
    const fallback = rules.findFallback(name);
    if (fallback === undefined) return false;
    // With `failuresMax`, a failed item need not have triggered the fallback, so look for the fallback's task. A sleep
    // or signal fallback has no task, and is assumed to have run.
    return !steps[name]?.failuresMax || submitted.has(fallback) || steps[fallback]?.task === undefined;
  };
  return (tags) => {
    const { step: name = '' } = readStepTags(tags, tagNames);
    const step = steps[name];
    if (step?.undoes !== undefined) return undefined;
    const isCleanUp = cleanUps.includes(name) || (step !== undefined && isCleanupStep(step));
    if (isReplaced(name) || (hasUndone && !isCleanUp)) return 'handled';
    const followsCleanUp = hasSucceeded || isCleanUp ? answered.has(name) : cleanUps.length > 0;
    return followsCleanUp ? 'cleanedUp' : undefined;
  };
}
