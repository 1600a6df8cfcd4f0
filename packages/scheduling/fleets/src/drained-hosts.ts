import { HOST_LABEL, type WorkerRecord } from '@reeve/tasks';
import type { Records } from './fleet.ts';
import { type HostDrain, isDrained } from './fleet.ts';

/** A worker id is the worker name followed by a hyphen and ten digits. */
const SUFFIX_LENGTH = 11;

/** By host name. A drain may have expired. */
export type DrainedHosts = ReadonlyMap<string, HostDrain>;

/** Returns the drain that stops a worker from getting new tasks. */
export function findDrain(
  drained: DrainedHosts,
  { host, labels }: Pick<WorkerRecord, 'host' | 'labels'>,
  now: number,
): HostDrain | undefined {
  const findOn = (name: string) => {
    const drain = drained.get(name);
    return isDrained({ drain }, now) ? drain : undefined;
  };
  // An agent that is not named after its machine gives its workers that name as a label.
  return findOn(host) ?? findOn(labels[HOST_LABEL] ?? host);
}

/** Rebases a timed drain on the znode's modification time, so that the client's clock does not matter. */
export function toCoordinatorTime({ drain }: Records['host'], writtenAt: number): Records['host'] {
  if (drain?.until === undefined) return drain === undefined ? {} : { drain };
  return { drain: { ...drain, since: writtenAt, until: writtenAt + drain.until - drain.since } };
}

export function workerName({ workerId }: { readonly workerId: string }): string {
  return workerId.slice(0, -SUFFIX_LENGTH);
}

/** Whether a host name is a valid znode name, which draining requires. */
export function isHostName(name: string): boolean {
  return /^[^/\p{C}]+$/u.test(name) && name !== '.' && name !== '..';
}
