import type { Outcome, TaskSpec } from '@reeve/tasks';
import { OUTCOMES } from '@reeve/tasks/task';
import { invalid, quoteValue } from '../submit/argument-checks.ts';
import { parseDurationOption } from './resolve-options.ts';
import type { TaskOptions } from './submit-options.ts';

/** Converts the `retain` option to its stored form. @throws ReeveError `invalid_task` */
export function parseRetain(retain: TaskOptions['retain']): Pick<TaskSpec, 'retainMs'> {
  if (retain === undefined) return {};
  if (typeof retain !== 'object' || Object.prototype.toString.call(retain) !== '[object Object]') {
    const ms = parseDurationOption(retain, 'retain');
    return { retainMs: Object.fromEntries(OUTCOMES.map((outcome) => [outcome, ms])) };
  }
  const unknown = Object.keys(retain).find((name) => !OUTCOMES.includes(name as Outcome));
  if (unknown !== undefined)
    throw invalid(
      `Unknown outcome ${quoteValue(unknown)} in \`retain\`.`,
      `Use ${OUTCOMES.join(', ')}. Example: retain: { succeeded: 0, failed: '3d' }.`,
    );
  const given = OUTCOMES.filter((outcome) => retain[outcome] !== undefined);
  const times = given.map((outcome) => [outcome, parseDurationOption(retain[outcome], `retain.${outcome}`)]);
  return { retainMs: Object.fromEntries(times) };
}
