import { describeOtherFleets, formatCandidate } from '@reeve/backup/restore/choose-backup';
import { refusal } from '@reeve/command/cli-error';
import { markApplied } from '../rotate-secrets.ts';
import { updateCluster, writeUpdate } from '../update-cluster.ts';
import type { Deployment } from './deployment.ts';
import { findBackup, restoreBackup, restoreSurvivor, toMissingBackup } from './host-backups.ts';
import { type Host, requireSafeInstall } from './host-plan.ts';
import { stopService } from './host-scripts.ts';
import { planRefill } from './refill-history.ts';
import { finishStarts, installRest, installVersion, prepareFiles, recordHealthy, startHost } from './rollout.ts';

export interface RestoreRequest {
  /** The default is the hosts of the directory. */
  readonly hosts?: readonly string[] | undefined;
  /** The host whose coordinator's data replaces a backup. */
  readonly survivor?: string | undefined;
  readonly force?: true | undefined;
}

/** Rebuilds the cluster on all hosts, from one backup or from the data of one coordinator. @throws CliError */
export async function restoreHosts(before: Deployment, request: RestoreRequest): Promise<void> {
  const addresses = request.hosts ?? before.addresses;
  const files = await updateCluster(before.files, addresses, { restore: true });
  const deployment = before.withFiles(files);
  if (request.survivor !== undefined) for (const one of [before, deployment]) one.requireHost(request.survivor);
  await requireSafeRestore(before, { ...request, hosts: addresses });

  const hosts = await deployment.inspectAll();
  requireSafeInstall(hosts, deployment.options);
  await installVersion(deployment, hosts);
  const restore = await planRestore(deployment, hosts, request);
  await writeUpdate(before.options.directory, { before: before.files, after: files });
  await prepareFiles(deployment, hosts);
  for (const host of hosts) await deployment.run(host, stopService(host));
  for (const host of hosts) await installRest(deployment, host);
  await restore();
  for (const host of hosts) await startHost(deployment, host);
  await finishStarts(deployment, hosts);
  for (const host of hosts) await recordHealthy(deployment, host);
  await deployment.save(markApplied(files));
  deployment.operator.output.note(
    'Review the at-most-once tasks that may have run since: reeve tasks list --state lost',
  );
}

/** Checks the machines before the directory changes. */
async function requireSafeRestore(
  before: Deployment,
  { hosts, survivor, force }: RestoreRequest & { readonly hosts: readonly string[] },
): Promise<void> {
  const { status, members } = await before.queryEnsemble();
  const isKept = (address: string) => hosts.some((host) => before.toClientAddress(host) === address);
  const alive = members.find(({ address, state }) => state !== 'unreachable' && !isKept(address));
  if (alive !== undefined) {
    const advice = 'Stop it with "systemctl disable --now reeve", or both clusters could run the same tasks.';
    throw refusal(`The coordinator at ${alive.address} still runs`, advice);
  }
  if (status !== 'no_quorum' && !force) {
    throw refusal(
      'The cluster has a quorum',
      'To discard its later writes, pass --force. The old data is moved aside.',
    );
  }
  for (const address of hosts) {
    const { state } = await before.inspect(address, before.addresses.includes(address) ? address : before.addresses[0]);
    if (address === survivor && !state.hasData) throw refusal(`${address} has no data`, 'Choose another survivor.');
    if (survivor === undefined && state.hasData && !force) {
      const advice = 'It may be newer than the backup: see --survivor. To move it aside, pass --force.';
      throw refusal(`${address} has the data of a coordinator`, advice);
    }
  }
}

/** Chooses the source of the data, and returns the step that restores it on the stopped hosts. */
async function planRestore(
  deployment: Deployment,
  hosts: readonly Host[],
  request: RestoreRequest,
): Promise<() => Promise<void>> {
  const survivor = hosts.find(({ address }) => address === request.survivor);
  if (survivor !== undefined) {
    const refill = await planRefill(deployment, hosts, hosts);
    return async () => {
      await restoreSurvivor(deployment, survivor, hosts);
      for (const host of hosts) await refill(host);
    };
  }
  const backup = await findBackup(deployment, hosts);
  if (backup === undefined) throw toMissingBackup(deployment, hosts);
  return async () => {
    for (const host of hosts) {
      await restoreBackup(deployment, host, { ...backup, flags: request.force ? ['--force'] : [] });
      await deployment.report(host.address, 'restored', `restored backup ${formatCandidate(backup, Date.now())}`);
    }
    for (const problem of backup.problems) deployment.operator.output.warn(`The backup is incomplete. ${problem}`);
    const otherFleets = describeOtherFleets(backup);
    if (otherFleets !== undefined) deployment.operator.output.warn(otherFleets);
  };
}
