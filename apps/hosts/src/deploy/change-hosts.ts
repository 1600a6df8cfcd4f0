import { codeOf } from '@reeve/base';
import { refusal } from '@reeve/command/cli-error';
import { parseIdentities } from '@reeve/command/input/identities';
import { changeMembers, readMembers } from '../members-actions.ts';
import { updateCluster, writeUpdate } from '../update-cluster.ts';
import { applyHosts } from './apply-hosts.ts';
import type { Deployment } from './deployment.ts';
import { liftDrain } from './fleet-workers.ts';
import { copyDirectory } from './host-backups.ts';
import { type Host, requireSafeInstall, requireSpareMember } from './host-plan.ts';
import { setDataAside, stopService } from './host-scripts.ts';
import { planRefill, type Refill } from './refill-history.ts';
import {
  finishStarts,
  installRest,
  installVersion,
  prepareFiles,
  prepareStop,
  recordHealthy,
  startHost,
} from './rollout.ts';

/** With both fields, one host replaces another. */
export interface HostChange {
  readonly joining?: string;
  readonly leaving?: string;
}

/**
 * Changes the directory, the hosts and the ensemble. Each step looks at what has happened already, so an interrupted run can
 * be repeated.
 *
 * @throws CliError
 */
export async function changeHosts(before: Deployment, { joining, leaving }: HostChange): Promise<void> {
  if (joining !== undefined && joining === leaving) return renewHost(before, joining);
  const members = await requireEnsemble(before);
  const leaver = members.find(({ host }) => host === leaving);
  const isRepeated = joining !== undefined && before.addresses.includes(joining);
  if (leaving !== undefined && leaver === undefined && !isRepeated) before.requireHost(leaving);
  if (isRepeated && leaver !== undefined && before.addresses.includes(leaver.host)) {
    throw refusal(
      `${joining} is a host already`,
      `To give up ${leaving} without a successor, use "reeve cluster remove".`,
    );
  }
  const addresses = [...new Set([...before.addresses.filter((one) => one !== leaving), ...(joining ? [joining] : [])])];
  const files = await updateCluster(before.files, addresses);
  const model = [leaving, joining].find((one) => one && before.addresses.includes(one)) ?? before.addresses[0];
  const old = leaving === undefined ? undefined : await inspectLeaving(before, leaving, model);
  if (joining !== undefined && !isRepeated) requireEmpty(await before.inspect(joining, model));
  const staying = before.addresses.filter((one) => one !== leaving && one !== joining);
  requireSafeInstall(await before.inspectAll(staying), before.options);
  if (old !== undefined) requireSpareMember(await before.queryEnsemble(), before.toClientAddress(old.address));

  const deployment = before.withFiles(files);
  const hosts = await deployment.inspectAll();
  const successor = hosts.find(({ address, state }) => address === joining && state.started === undefined);
  requireSafeInstall(hosts, deployment.options);
  await installVersion(deployment, hosts);
  const refill = await planRefill(
    deployment,
    successor === undefined || old?.state.hasHistory ? [] : [successor],
    hosts,
  );
  await writeUpdate(before.options.directory, { before: before.files, after: files });
  await prepareFiles(deployment, hosts);
  if (old !== undefined) await retire(before, old);
  if (successor !== undefined) await startSuccessor(deployment, successor, { old, refill });
  const joiner = hosts.find(({ address }) => address === joining);
  const auth = parseIdentities(files.get('super.auth') ?? '', 'super.auth');
  const { operator } = deployment;
  await changeMembers(
    { ...operator, settings: { ...operator.settings, auth } },
    {
      ...(joiner && { joining: { id: joiner.id, address: findServerLine(deployment, joiner) } }),
      ...(leaver && { leaving: String(leaver.id) }),
      wait: deployment.options.wait,
    },
  );
  if (leaving !== undefined)
    await deployment.report(leaving, 'left', 'left the cluster; wipe it, because it has keys and data');
  if (old !== undefined) await liftDrain(deployment, old);
  if (successor !== undefined) {
    await finishStarts(deployment, [successor]);
    await recordHealthy(deployment, successor);
  }
  // The other hosts restart with the new list of coordinators.
  await applyHosts(deployment.withOptions({ backup: undefined }));
}

/** Gives a member an empty data directory, on a new machine or a repaired one. It copies the data from the leader. */
async function renewHost(deployment: Deployment, address: string): Promise<void> {
  deployment.requireHost(address);
  await requireEnsemble(deployment);
  const hosts = await deployment.inspectAll();
  const host = hosts.find((one) => one.address === address) as Host;
  // This host loses its data, so the other members need a majority by themselves.
  const { members } = await deployment.queryEnsemble(deployment.addresses.filter((one) => one !== address));
  if (members.filter(({ state }) => state === 'serving').length * 2 <= hosts.length) {
    throw refusal(`The members other than ${address} have no majority`, 'Check "reeve coordinator status".');
  }
  requireSafeInstall(hosts, deployment.options);
  await installVersion(deployment, [host]);
  const refill = await planRefill(deployment, [host], hosts);
  await prepareFiles(deployment, [host]);
  await prepareStop(deployment, host);
  await deployment.run(host, stopService(host));
  if (host.state.hasData) {
    await deployment.run(host, setDataAside(host));
    await deployment.report(address, 'data_moved', `moved its data to ${host.dataDir}.*`);
  }
  await installRest(deployment, host);
  await refill(host);
  await startHost(deployment, host);
  await finishStarts(deployment, [host]);
  await recordHealthy(deployment, host);
}

async function requireEnsemble(deployment: Deployment): ReturnType<typeof readMembers> {
  const hasQuorum = (await deployment.queryEnsemble()).status !== 'no_quorum';
  const members = hasQuorum ? await readMembers(deployment.operator) : [];
  if (members.length > 0) return members;
  if (hasQuorum)
    throw refusal('A single host has no members to change', 'Move it with "reeve cluster restore --hosts".');
  throw refusal('The coordinators have no quorum', 'Start the missing hosts, or use "reeve cluster restore".');
}

/** Returns undefined for a machine that is gone. */
async function inspectLeaving(deployment: Deployment, address: string, model?: string): Promise<Host | undefined> {
  try {
    return await deployment.inspect(address, model);
  } catch (error) {
    // Treat the host as lost only if its coordinator is unreachable too. Otherwise its history process may still run,
    // and the successor would start a second one.
    const [member] = (await deployment.queryEnsemble([address])).members;
    if (codeOf(error) !== 'unreachable' || member?.state !== 'unreachable') throw error;
    await deployment.report(address, 'unreachable', 'does not answer, so it counts as lost');
    return undefined;
  }
}

function requireEmpty({ address, dataDir, state }: Host): void {
  if (!state.hasData && !state.isActive) return;
  throw refusal(
    `${address} has the data of a coordinator`,
    `Use an empty machine, or stop Reeve there and move ${dataDir}.`,
  );
}

async function retire(deployment: Deployment, host: Host): Promise<void> {
  await prepareStop(deployment, host);
  await deployment.run(host, stopService(host, { forGood: true }));
  await deployment.report(host.address, 'stopped', 'stopped');
}

/** With SQLite, history and its large values come from the old machine if it is still there, and else from a backup. */
async function startSuccessor(
  deployment: Deployment,
  host: Host,
  { old, refill }: { readonly old: Host | undefined; readonly refill: Refill },
): Promise<void> {
  await deployment.run(host, stopService(host));
  await installRest(deployment, host);
  if (host.history === 'sqlite' && !host.state.hasHistory && old?.state.hasHistory) {
    await copyDirectory(deployment, [old, old.historyDir], [host, host.historyDir]);
    await deployment.report(host.address, 'history_copied', `copied history and large values from ${old.address}`);
  } else await refill(host);
  await startHost(deployment, host);
}

function findServerLine({ files }: Deployment, { address, id }: Host): string {
  return new RegExp(`^server\\.${id} *= *(\\S+)`, 'm').exec(files.get(`${address}/zoo.cfg`) ?? '')?.[1] ?? address;
}
