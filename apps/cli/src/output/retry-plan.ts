import type { RetryResult } from '@reeve/sdk';

const LISTS = { reopen: 'reopens', discard: 'discards', kept: 'keeps' } as const;
const NAMED_MAX = 10;

/** Formats the plan of a retry, with one indented line per list that is not empty. */
export function formatRetryPlan(plan: RetryResult): string {
  const lines = Object.entries(LISTS).flatMap(([list, verb]) => {
    const calls = plan[list as keyof typeof LISTS];
    const names = calls.slice(0, NAMED_MAX).map(({ taskId, name, renewed, undone }) => {
      const place = taskId === plan.taskId ? '' : ` of task ${taskId}`;
      return `${JSON.stringify(name)}${place}${renewed ? ' (new key)' : ''}${undone ? ' (was undone)' : ''}`;
    });
    return names.length === 0 ? [] : `\n  ${verb} ${names.join(', ')}${calls.length > NAMED_MAX ? ' and more' : ''}`;
  });
  return lines.join('');
}
