import { isWorkflow, NEEDS_MAX, omitZeros, parseGivenResources, type TaskSpec, type Work } from '@reeve/tasks';
import { invalid } from '../submit/invalid-task.ts';

/** Converts the `needs` option to its stored form. @throws ReeveError `invalid_task` */
export function parseNeeds(needs: unknown, work: Work): Pick<TaskSpec, 'needs'> {
  if (needs === undefined) return {};
  const parsed = parseGivenResources(needs, NEEDS_MAX);
  if ('problem' in parsed) throw invalid(`needs: ${parsed.problem}`);
  const amounts = omitZeros(parsed.value);
  if (Object.keys(amounts).length === 0) return {};
  if (isWorkflow({ work }))
    throw invalid(
      'A workflow cannot have "needs", because it only waits for its steps.',
      'Set it on the task of a step.',
    );
  return { needs: amounts };
}
