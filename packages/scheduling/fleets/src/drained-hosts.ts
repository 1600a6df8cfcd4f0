import { HOST_LABEL, type WorkerRecord } from '@reeve/tasks';
import type { Records } from './codec.ts';
import { type HostDrain, isDrained } from './fleet.ts';

/** A worker id is the worker name followed by a hyphen and ten digits. */
const SUFFIX_LENGTH = 11;

/** A drained host. The drain may have expired. */
export interface DrainedHost {
  readonly drain: HostDrain;
  /** Workers in the host's plan. They keep taking tasks until their replacements have started elsewhere. */
  readonly planned: ReadonlySet<string>;
}

export type DrainedHosts = ReadonlyMap<string, DrainedHost>;

interface WorkerLocation extends Pick<WorkerRecord, 'host' | 'labels'> {
  readonly workerId: string;
}

/**
 * Returns the drain that stops a worker from getting new tasks. Fleet workers are exempt, because their agent stops
 * them.
 */
export function findDrain(
  drained: DrainedHosts,
  { workerId, host, labels }: WorkerLocation,
  now: number,
): HostDrain | undefined {
  const findOn = (name: string) => {
    const found = drained.get(name);
    return found && isDrained(found, now) && !found.planned.has(workerName({ workerId })) ? found.drain : undefined;
  };
  // An agent that is not named after its machine gives its workers that name as a label.
  return findOn(host) ?? findOn(labels[HOST_LABEL] ?? host);
}

/** Rebases a timed drain on the znode's modification time, so that the client's clock does not matter. */
export function toCoordinatorTime({ drain }: Records['host'], writtenAt: number): Records['host'] {
  if (drain?.until === undefined) return drain === undefined ? {} : { drain };
  return { drain: { ...drain, since: writtenAt, until: writtenAt + drain.until - drain.since } };
}

export function workerName({ workerId }: Pick<WorkerLocation, 'workerId'>): string {
  return workerId.slice(0, -SUFFIX_LENGTH);
}

/** Whether a host name is a valid znode name, which draining requires. */
export function isHostName(name: string): boolean {
  return /^[^/\p{C}]+$/u.test(name) && name !== '.' && name !== '..';
}
