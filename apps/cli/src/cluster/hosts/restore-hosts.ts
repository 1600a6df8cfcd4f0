import { CliError, quote, refusal } from '../../cli-error.ts';
import { EXIT_CODES } from '../../exit-codes.ts';
import { markApplied } from '../rotate-secrets.ts';
import { updateCluster, writeUpdate } from '../update-cluster.ts';
import { refillHistory } from './apply-hosts.ts';
import type { Deployment } from './deployment.ts';
import { type BackupChoice, type FoundBackup, findBackup, restoreBackup, restoreSurvivor } from './host-backups.ts';
import { type Host, requireSafeInstall } from './host-plan.ts';
import { stopService } from './host-scripts.ts';
import { finishStarts, installRest, prepareHosts, recordHealthy, startHost } from './rollout.ts';

export interface RestoreRequest extends BackupChoice {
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
  await writeUpdate(before.options.directory, { before: before.files, after: files });

  const hosts = await deployment.inspectAll();
  requireSafeInstall(hosts, deployment.options);
  await prepareHosts(deployment, hosts);
  const source =
    hosts.find(({ address }) => address === request.survivor) ?? (await requireBackup(deployment, hosts, request));
  for (const host of hosts) await deployment.run(host, stopService(host));
  for (const host of hosts) await installRest(deployment, host);
  if ('holders' in source) {
    for (const host of hosts) {
      await restoreBackup(deployment, host, { ...source, flags: request.force ? ['--force'] : [] });
      await deployment.report(host.address, 'restored', `restored backup ${source.id}`);
    }
  } else {
    await restoreSurvivor(deployment, source, hosts);
    for (const host of hosts) await refillHistory(deployment, host, hosts);
  }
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

async function requireBackup(
  deployment: Deployment,
  hosts: readonly Host[],
  choice: BackupChoice,
): Promise<FoundBackup> {
  const found = await findBackup(deployment, hosts, choice);
  if (found !== undefined) return found;
  const what = choice.backup === undefined ? 'complete backup' : `backup ${quote(choice.backup)}`;
  const advice = 'Mount or copy the backups to one of the hosts, or name their place with --from.';
  const facts = { code: 'not_found', exitCode: EXIT_CODES.notFound, advice } as const;
  throw new CliError(facts, `The hosts find no ${what} in ${choice.from ?? hosts[0]?.backups ?? 'any destination'}`);
}
