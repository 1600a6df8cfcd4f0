import type { Overview, Problem } from '@reeve/console/answers';

/** Dismissed problems, each with its task count at the time. */
export type DismissedProblems = Readonly<Record<string, number>>;

/** Only warnings and problems with a task count can be dismissed. An outage such as a missing primary stays visible. */
export function canDismiss({ severity, tasks }: Problem): boolean {
  return severity === 'warning' || tasks !== undefined;
}

/** Whether the problem was dismissed and has not grown since. */
export function isDismissed(dismissed: DismissedProblems, problem: Problem): boolean {
  return canDismiss(problem) && (dismissed[problem.key] ?? -1) >= (problem.tasks ?? 0);
}

/** Forgets resolved problems, so that a recurrence is shown. An incomplete overview resolves nothing. */
export function withoutResolved(
  dismissed: DismissedProblems,
  { problems, away, reading }: Overview,
): DismissedProblems {
  if (away !== undefined || reading !== undefined) return dismissed;
  const open = new Set(problems.map(({ key }) => key));
  const left = Object.entries(dismissed).filter(([key]) => open.has(key));
  return left.length === Object.keys(dismissed).length ? dismissed : Object.fromEntries(left);
}
