import { formatCandidate } from '@reeve/backup/restore/choose-backup';
import type { Deployment } from './deployment.ts';
import { findBackup, restoreBackup } from './host-backups.ts';
import type { Host } from './host-plan.ts';

/** Restores history on a stopped host, if the plan includes that host. */
export type Refill = (host: Host) => Promise<void>;

/**
 * Chooses the backup for those of `targets` that should have a SQLite database of history, and have none. Call it before
 * anything changes, because it may leave the choice to the operator.
 *
 * @param hosts those that may have backups
 * @throws CliError, BackupError
 */
export async function planRefill(
  deployment: Deployment,
  targets: readonly Host[],
  hosts: readonly Host[],
): Promise<Refill> {
  const empty = targets.filter(({ history, state }) => history === 'sqlite' && !state.hasHistory);
  if (empty.length === 0 && deployment.options.backup !== undefined)
    deployment.operator.output.warn('--backup has no effect, because no host needs history from a backup.');
  const backup = empty.length === 0 ? undefined : await findBackup(deployment, hosts);
  return async (host) => {
    if (!empty.some(({ address }) => address === host.address)) return;
    if (backup === undefined)
      return deployment.report(host.address, 'history_empty', 'found no backup, so history starts empty');
    await restoreBackup(deployment, host, { ...backup, flags: ['--only', 'history'] });
    const text = `restored history from backup ${formatCandidate(backup, Date.now())}; "reeve history verify" lists the large values that were lost since`;
    await deployment.report(host.address, 'history_restored', text);
  };
}
