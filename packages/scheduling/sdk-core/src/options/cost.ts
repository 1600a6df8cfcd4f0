import { findNamedKeys, RATE_AMOUNT_MAX, type TaskSpec } from '@reeve/tasks';
import { quoteValue } from '../submit/argument-checks.ts';
import { invalid, within } from '../submit/invalid-task.ts';
import type { TaskOptions } from './submit-options.ts';

/** Validates the costs of a task whose keys are valid. @throws ReeveError `invalid_task` */
export function parseCost({ cost, keys }: TaskOptions): Pick<TaskSpec, 'cost'> {
  if (cost === undefined) return {};
  if (typeof cost !== 'object' || cost === null || Symbol.iterator in cost)
    throw invalid(`cost must be an object; got ${quoteValue(cost)}.`, "Example: { 'llm:acme': 1800 }.");
  const entries = Object.entries(cost).map(([name, amount]) => {
    if (findNamedKeys(name, keys).length === 0) {
      const advice = 'Add it to the keys of the task. A cost applies to the rate limit of a key.';
      throw invalid(`The task has a cost for ${quoteValue(name)}, but no such key.`, advice);
    }
    return [name, within(amount, { name: `The cost of ${name}`, min: 0, max: RATE_AMOUNT_MAX })] as const;
  });
  return entries.length === 0 ? {} : { cost: Object.fromEntries(entries) };
}
