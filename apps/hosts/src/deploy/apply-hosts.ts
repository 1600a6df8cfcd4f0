import { listSkipped, type NamespaceAccess, visitOtherNamespaces } from '@reeve/command/access/each-namespace';
import { withAccess } from '@reeve/command/access/with-access';
import { refusal } from '@reeve/command/cli-error';
import { readMembers } from '../members-actions.ts';
import { APPLIED_FILE, markApplied } from '../rotate-secrets.ts';
import type { Deployment } from './deployment.ts';
import { awaitHealth } from './health.ts';
import { listChanged, needsStart, requireSafeInstall } from './host-plan.ts';
import { recordStart } from './host-scripts.ts';
import { planRefill } from './refill-history.ts';
import { installRest, prepareHosts, recordHealthy, restartHosts } from './rollout.ts';

/** Makes the named hosts, or all, match the directory. @throws CliError */
export async function applyHosts(deployment: Deployment, names: readonly string[] = []): Promise<void> {
  const { version, upgrade } = deployment.options;
  const hosts = await deployment.inspectAll(names);
  requireSafeInstall(hosts, deployment.options);
  // Mark the directory as deployed, so that `reeve rotate finish` does not withdraw secrets that hosts still use.
  if (!deployment.files.has(APPLIED_FILE)) await deployment.save(new Map(deployment.files).set(APPLIED_FILE, ''));
  await prepareHosts(deployment, hosts);
  const { status } = await deployment.queryEnsemble();
  if (status !== 'no_quorum') await requireSameMembers(deployment);
  const isComplete = hosts.length === deployment.addresses.length;
  const isFounding = status === 'no_quorum' && hosts.every(({ state }) => !state.hasData);
  const pending = hosts.filter((host) => needsStart(host, version));
  const refill = await planRefill(deployment, isFounding ? [] : pending, hosts);
  await restartHosts(deployment, pending, {
    whileStopped: async (host) => {
      await installRest(deployment, host);
      await refill(host);
    },
    // After a stop, workers wait for the migration of the data, which needs the new ACLs.
    ...(upgrade && status === 'no_quorum' && { beforeWorkers: () => renewAcls(deployment) }),
    onHealthy: (host) => recordHealthy(deployment, host),
  });
  const others = hosts.filter((host) => !pending.includes(host));
  await Promise.all(others.map((host) => awaitHealth(deployment, host)));
  for (const { address } of others) await deployment.report(address, 'healthy', 'healthy');
  if (!isComplete) return;
  await deployment.save(markApplied(deployment.files));
  if (upgrade) await renewAcls(deployment);
}

/** A new version may add znodes, or give a role another right. */
async function renewAcls({ operator }: Deployment): Promise<void> {
  await withAccess(operator, async (own, signal, client) => {
    const renew = async ({ store }: Pick<NamespaceAccess, 'store'>) =>
      (await store.read({ signal })).state === 'planned' ? {} : store.apply({ signal });
    await renew({ store: own });
    for (const name of listSkipped(await visitOtherNamespaces(operator, client, renew)))
      operator.output.note(`Skipped namespace ${name}. Ask its operator to run: reeve -n ${name} access apply`);
  });
}

/** Prints what `applyHosts` would do. @throws CliError */
export async function previewHosts(deployment: Deployment, names: readonly string[]): Promise<void> {
  const { version } = deployment.options;
  const hosts = await deployment.inspectAll(names);
  requireSafeInstall(hosts, deployment.options);
  for (const host of hosts) {
    const changes = [...(host.state.version === version ? [] : [`Reeve ${version}`]), ...listChanged(host)];
    const steps = [
      ...(changes.length > 0 ? [`install ${changes.join(', ')}`] : []),
      ...(needsStart(host, version) ? [host.state.isActive ? 'restart' : 'start'] : []),
    ];
    await deployment.report(
      host.address,
      'planned',
      steps.length === 0 ? 'no change' : `would ${steps.join(', and ')}`,
    );
  }
}

/** Restarts the named hosts, or all, with the files that they have. @throws CliError */
export async function restartInstalled(deployment: Deployment, names: readonly string[]): Promise<void> {
  const hosts = await deployment.inspectAll(names);
  const other = hosts.find(({ state }) => state.separateUnits.length > 0 || !state.files.has('reeve.service'));
  if (other !== undefined)
    throw refusal(`${other.address} does not run reeve.service yet`, 'Run "reeve cluster apply".');
  await restartHosts(deployment, hosts, {
    whileStopped: async () => {},
    onHealthy: async (host) => {
      if (host.state.started !== undefined) await deployment.run(host, recordStart(host.state.started));
      await deployment.report(host.address, 'healthy', 'healthy');
    },
  });
}

async function requireSameMembers(deployment: Deployment): Promise<void> {
  const members = await readMembers(deployment.operator);
  const ids = deployment.addresses.map((address) => Number(deployment.files.get(`${address}/myid`)));
  const [joining] = deployment.addresses.filter((_, at) => !members.some(({ id }) => id === ids[at]));
  const [leaving] = members.filter(({ id }) => !ids.includes(id)).map(({ host }) => host);
  if (members.length === 0 ? ids.length === 1 : (joining ?? leaving) === undefined) return;
  const change = joining === undefined ? 'remove' : leaving === undefined ? 'add' : 'replace';
  const command = ['reeve cluster', change, deployment.options.directory, leaving ?? [], joining ?? []]
    .flat()
    .join(' ');
  throw refusal(
    `The members of the ensemble are not the hosts in ${deployment.options.directory}`,
    `If the directory is up to date, run "${command}".`,
  );
}
