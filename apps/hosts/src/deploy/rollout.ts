import { sleep } from '@reeve/base/timers';
import { refusal } from '@reeve/command/cli-error';
import { count } from '@reeve/command/output/format';
import { interruptible } from '@reeve/command/processes/interruptible';
import type { Deployment } from './deployment.ts';
import { drainWorkers, type EarlierWorkers, NO_WORKERS, resumeWorkers } from './fleet-workers.ts';
import { awaitHealth, checkHealth } from './health.ts';
import {
  fingerprint,
  type Host,
  isRunning,
  listChanged,
  listUnrecorded,
  orderRestarts,
  RELOADED,
  RELOADED_GROUPS,
  requireSpareMember,
} from './host-plan.ts';
import {
  checkFiles,
  installFiles,
  installSoftware,
  prepareStart,
  recordFiles,
  recordStart,
  START,
  stopService,
} from './host-scripts.ts';
import { packOwnPackage } from './own-package.ts';

/** A coordinator reloads its certificates within a second. */
const RELOAD_MS = 2_000;

/** What happens to a host while its service is stopped. */
type WhileStopped = (host: Host) => Promise<void>;

/** Installs the version and the files that need no restart, and checks the others. No service is stopped. @throws CliError */
export async function prepareHosts(deployment: Deployment, hosts: readonly Host[]): Promise<void> {
  await installVersion(deployment, hosts);
  await prepareFiles(deployment, hosts);
}

/** Installs the software beside the one in use, after which the hosts can list backups. */
export async function installVersion(deployment: Deployment, hosts: readonly Host[]): Promise<void> {
  const { version } = deployment.options;
  let tarball: Buffer | undefined;
  for (const host of hosts.filter(({ state }) => state.version !== version || !state.isActive)) {
    tarball ??= await packOwnPackage();
    if (host.state.version !== version)
      await deployment.report(host.address, 'installing', `installing Reeve ${version}`);
    await deployment.run(host, installSoftware(version, tarball));
  }
}

/** Installs the files that need no restart, and checks the others. */
export async function prepareFiles(deployment: Deployment, hosts: readonly Host[]): Promise<void> {
  const { version } = deployment.options;
  for (const host of hosts) {
    const names = listUnrecorded(host);
    if (names.length > 0) await deployment.run(host, recordFiles(host, names));
  }
  for (const group of RELOADED_GROUPS) await installReloaded(deployment, hosts, group);
  for (const host of hosts.filter((one) => listRest(one).length > 0))
    await deployment.run(host, checkFiles(host, version));
}

async function installReloaded(deployment: Deployment, hosts: readonly Host[], group: readonly string[]) {
  let hasReloaded = false;
  for (const host of hosts) {
    const names = listChanged(host).filter((name) => group.includes(name));
    if (names.length === 0) continue;
    await deployment.run(host, installFiles(host, names));
    if (!host.state.files.has('ca.pem')) continue;
    hasReloaded = true;
    await deployment.report(host.address, 'reloaded', `updated ${names.join(', ')}`);
  }
  if (hasReloaded) await interruptible(sleep(RELOAD_MS), deployment.operator.stop);
}

/** Installs the remaining files on a stopped host. */
export async function installRest(deployment: Deployment, host: Host): Promise<void> {
  await deployment.run(host, installFiles(host, listRest(host)));
  await deployment.run(host, prepareStart(host, deployment.options.version));
}

/** Starts the service. Its health is not awaited, because it may need the other hosts for a quorum. */
export async function startHost(deployment: Deployment, host: Host): Promise<void> {
  await deployment.run(host, START);
  await deployment.report(host.address, 'started', 'started');
}

/** Waits for hosts that were started together, and for their fleet workers. @throws CliError */
export async function finishStarts(
  deployment: Deployment,
  hosts: readonly Host[],
  beforeWorkers?: () => Promise<void>,
): Promise<void> {
  for (const host of hosts) await awaitHealth(deployment, host);
  await beforeWorkers?.();
  for (const host of hosts) await resumeWorkers(deployment, host, NO_WORKERS);
}

/** Records that a host is healthy with the directory's files. */
export async function recordHealthy(deployment: Deployment, host: Host): Promise<void> {
  await deployment.run(host, recordStart(fingerprint(host, deployment.options.version)));
  await deployment.report(host.address, 'healthy', 'healthy');
}

export interface RestartSteps {
  readonly whileStopped: WhileStopped;
  /** Runs when the hosts that were down are healthy, and before their fleet workers are awaited. */
  readonly beforeWorkers?: () => Promise<void>;
  readonly onHealthy: (host: Host) => Promise<void>;
}

/**
 * Restarts hosts one at a time, and stops at the first that does not become healthy. Hosts whose coordinator does not serve
 * start first and together, because they may need each other for a quorum.
 *
 * @throws CliError
 */
export async function restartHosts(deployment: Deployment, hosts: readonly Host[], steps: RestartSteps): Promise<void> {
  const { members, leader } = await deployment.queryEnsemble();
  const findMember = (address: string) =>
    members.find((member) => member.address === deployment.toClientAddress(address));
  const isServing = ({ address }: Host) => findMember(address)?.state === 'serving';
  const down = hosts.filter((host) => !isServing(host));
  const isUnreachable = ({ address }: Host) => findMember(address)?.state === 'unreachable';
  requireReallyDown(hosts.filter((host) => isUnreachable(host) && isRunning(host)));
  for (const host of down) await cycle(deployment, host, steps);
  await finishStarts(deployment, down, steps.beforeWorkers);
  for (const host of down) await steps.onHealthy(host);
  const serving = hosts.filter(isServing).map(async (host) => ({
    host,
    isHealthy: host.state.separateUnits.length > 0 || (await checkHealth(deployment, host)).problem === undefined,
    isLeader: deployment.toClientAddress(host.address) === leader,
  }));
  for (const { host } of orderRestarts(await Promise.all(serving))) {
    const earlier = await prepareStop(deployment, host);
    await cycle(deployment, host, steps);
    await awaitHealth(deployment, host);
    await resumeWorkers(deployment, host, earlier);
    await steps.onHealthy(host);
  }
}

/** Drains a host, if the quorum can spare it. @throws CliError */
export async function prepareStop(deployment: Deployment, host: Host): Promise<EarlierWorkers> {
  // The directory may no longer list a host that is leaving.
  const addresses = [...new Set([...deployment.addresses, host.address])];
  const requireSpare = async () =>
    requireSpareMember(await deployment.queryEnsemble(addresses), deployment.toClientAddress(host.address));
  await requireSpare();
  const earlier = await drainWorkers(deployment, host);
  // Check again, because a member may have failed during the drain.
  await requireSpare();
  return earlier;
}

async function cycle(deployment: Deployment, host: Host, { whileStopped }: RestartSteps): Promise<void> {
  await deployment.run(host, stopService(host));
  await whileStopped(host);
  await startHost(deployment, host);
}

/**
 * Refuses to restart several running hosts together only because their coordinators do not answer. A firewall or a
 * wrong certificate may be hiding them from this machine, and the restart would cause an outage.
 */
function requireReallyDown(hidden: readonly Host[]): void {
  if (hidden.length < 2) return;
  throw refusal(
    `${count(hidden.length, 'host')} run Reeve, but their coordinators do not answer: ${hidden.map(({ address }) => address).join(', ')}`,
    'Check the firewall and ca.pem. If they are really down, run "systemctl stop reeve" on them first.',
  );
}

function listRest(host: Host): readonly string[] {
  return listChanged(host).filter((name) => !RELOADED.includes(name));
}
