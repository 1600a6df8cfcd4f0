import { type CliError, notFound, quote } from '@reeve/command/cli-error';
import { count } from '@reeve/command/output/format';
import type { Stranded } from '@reeve/operations/fleets/fleets';

export function fleetNotFound(name: string): CliError {
  return notFound(`Fleet ${quote(name)} not found`, 'Run "reeve fleet list" to see all fleets.');
}

/** Returns the lines to append to the result of a command. */
export function describeStranded(name: string, stranded: readonly Stranded[]): string {
  if (stranded.length === 0) return '';
  const lines = [
    ...stranded.map(
      ({ release, tasks }) => `warning: this strands ${count(tasks, 'task')} pinned to release ${release}`,
    ),
    'They wait until a worker of their release runs, or until you move them with "reeve tasks repin".',
  ];
  return lines.map((line) => `\n${name}  ${line}`).join('');
}
