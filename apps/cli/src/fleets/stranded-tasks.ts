import { count } from '@reeve/command/output/format';
import { findPinnedRevisions } from '@reeve/fleets';
import type { FleetStore } from '@reeve/task-store/fleets';

/** The tasks that are pinned to a release of a fleet, and lose their workers when it stops. */
export interface Stranded {
  readonly release: string;
  readonly tasks: number;
}

/** Call it before the fleet is deleted. */
export async function findStranded(store: FleetStore, name: string): Promise<readonly Stranded[]> {
  const pins = await store.pins();
  const pinned = pins.length === 0 ? undefined : findPinnedRevisions(await store.fleets(), pins).get(name);
  return (pinned ?? []).map(({ release, tasks }) => ({ release, tasks }));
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
