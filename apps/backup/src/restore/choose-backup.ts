import { ago } from '@reeve/command/output/format';
import { BackupError } from '../backup-error.ts';
import type { Manifest } from '../repository/manifest.ts';

export type Candidate = Pick<Manifest, 'id' | 'at' | 'problems' | 'fleetNamespaces'>;

export function formatCandidate({ id, at }: Candidate, now: number): string {
  return `${id} (${ago(at, now)} old)`;
}

/** The agents of other namespaces are set up by hand, so a restore cannot know their directories. */
export function describeOtherFleets({ id, fleetNamespaces = [] }: Candidate): string | undefined {
  if (fleetNamespaces.length === 0) return undefined;
  const names = `${fleetNamespaces.length === 1 ? 'namespace' : 'namespaces'} ${fleetNamespaces.join(', ')}`;
  return `The fleets of ${names} cannot start until an agent there has their releases. For one agent of each, run "reeve restore --from BACKUPS --backup ${id} --only releases --namespace NAME --agent-dir DIRECTORY".`;
}

/**
 * Leaves the choice between a newer, incomplete backup and an older, complete one to the operator.
 *
 * @param backups all readable ones, the newest first
 * @throws BackupError `backup_incomplete`
 */
export function requireComplete(chosen: Candidate, backups: readonly Candidate[], now: number): void {
  if (chosen.problems.length === 0) return;
  const complete = backups.find(({ problems }) => problems.length === 0);
  const advice = [
    `To restore it without that data, pass --backup ${chosen.id} --allow-incomplete.`,
    complete === undefined
      ? 'There is no complete backup.'
      : `The newest complete backup is ${formatCandidate(complete, now)}. To restore it, and lose what was written since, pass --backup ${complete.id}.`,
  ].join('\n');
  throw new BackupError(
    { code: 'backup_incomplete', advice },
    `Backup ${formatCandidate(chosen, now)} is incomplete. ${chosen.problems.join('\n')}`,
  );
}
