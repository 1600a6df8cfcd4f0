import type { TaskSpec, Work } from '@reeve/tasks';
import { findPathProblem } from '@reeve/tasks/sensitive';
import { invalid } from '../submit/invalid-task.ts';

/** Validates the option `sensitive`. @throws ReeveError `invalid_task` */
export function parseSensitive(paths: readonly string[] | undefined, work?: Work): Pick<TaskSpec, 'sensitive'> {
  if (paths === undefined) return {};
  const sensitive = Array.isArray(paths) ? [...new Set(paths)] : paths;
  const problem = findPathProblem(sensitive);
  if (problem !== undefined) throw invalid(problem.message, problem.advice);
  if (sensitive.length === 0) return {};
  if (work?.kind === 'command')
    throw invalid(
      'A command has no payload, so it cannot have "sensitive".',
      'Let the command read its secrets itself.',
    );
  return { sensitive };
}
