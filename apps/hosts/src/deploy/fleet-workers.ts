import { messageOf } from '@reeve/base';
import { withFleets } from '@reeve/command/fleet-access';
import { localIdentity } from '@reeve/command/input/local-identity';
import type { HostReport } from '@reeve/fleets';
import { isDrained, type WorkerProcess } from '@reeve/fleets';
import type { Deployment } from './deployment.ts';
import { awaitHealth } from './health.ts';
import { findAgentName, type Host } from './host-plan.ts';
import { waitForFleetWorkers } from './wait-for-workers.ts';

/**
 * The reason stored with the drains of these commands. They lift only those, even in a later run, and never an
 * operator's.
 */
const REASON = 'reeve cluster';

/** The fleet workers of a host, from before its restart. */
export interface EarlierWorkers {
  /** The fleets that were failing already. They do not count against the host. */
  readonly failing: readonly string[];
  /** The workers that still run, because no other host could take their place. */
  readonly pids: readonly number[];
}

export const NO_WORKERS: EarlierWorkers = { failing: [], pids: [] };

/** Lets the host's fleet workers finish their tasks and exit. They hold the old version and credentials. @throws CliError */
export async function drainWorkers(deployment: Deployment, host: Host): Promise<EarlierWorkers> {
  const { operator, options } = deployment;
  const name = findAgentName(host);
  const hosts = await withFleets(operator, (store) => store.readHostReports());
  const own = hosts.find((one) => one.host === name);
  const workers = own?.agent?.workers ?? [];
  const failing = workers.flatMap(({ fleet, phase }) => (phase === 'failing' ? fleet : []));
  if (options.drain === false || own === undefined || workers.length === 0) return { failing, pids: [] };
  const canTakeOver = (other: HostReport) =>
    other !== own && other.agent !== undefined && !isDrained(other, Date.now());
  if (!hosts.some(canTakeOver)) return { failing, pids: workers.flatMap(({ pid }) => pid ?? []) };
  await deployment.report(host.address, 'draining', 'waiting for its fleet workers to finish their tasks');
  const drain = { since: Date.now(), by: localIdentity(), reason: REASON };
  if (!isDrained(own, Date.now())) await withFleets(operator, (store) => store.drain([name], drain));
  await waitForFleetWorkers(operator, [name], options.drain);
  return { failing, pids: [] };
}

/** Lifts the drain, or replaces the workers that kept running, and waits until the host's workers are healthy. @throws CliError */
export async function resumeWorkers(deployment: Deployment, host: Host, earlier: EarlierWorkers): Promise<void> {
  const name = findAgentName(host);
  const readOwn = () =>
    withFleets(deployment.operator, async (store) => (await store.readHostReports()).find((one) => one.host === name));
  const wasDrained = await liftDrain(deployment, host);
  const listStale = (workers: readonly WorkerProcess[] = []) =>
    workers.flatMap(({ pid = 0 }) => (earlier.pids.includes(pid) ? pid : []));
  const workers = (await readOwn())?.agent?.workers ?? [];
  if (!wasDrained && workers.length === 0) return;
  if (listStale(workers).length > 0) {
    // A worker finishes its tasks on SIGTERM, and its agent then starts it again.
    const lines = `kill -TERM ${listStale(workers).join(' ')} || true`;
    await deployment.run(host, { purpose: 'stop the fleet workers', lines });
  }
  const isPending = ({ fleet, phase, pid = 0 }: WorkerProcess) =>
    earlier.pids.includes(pid) || (!earlier.failing.includes(fleet) && phase !== 'healthy' && phase !== 'stopping');
  const findProblem = async () => {
    const pending = (await readOwn())?.agent?.workers.find(isPending);
    if (pending === undefined) return undefined;
    const state = earlier.pids.includes(pending.pid ?? 0) ? 'still finishing its tasks' : pending.phase;
    return `fleet worker ${pending.name} is ${state}${pending.reason === undefined ? '' : `: ${pending.reason}`}`;
  };
  await awaitHealth(deployment, host, () => findProblem().catch(messageOf));
}

/** Returns whether the host was drained by one of these commands. */
export function liftDrain({ operator }: Deployment, host: Host): Promise<boolean> {
  const name = findAgentName(host);
  return withFleets(operator, async (store) => {
    const isOurs = (await store.readHostReports()).some((one) => one.host === name && one.drain?.reason === REASON);
    if (isOurs) await store.drain([name], undefined);
    return isOurs;
  });
}
