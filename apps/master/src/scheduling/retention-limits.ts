import { MEBIBYTE } from '@reeve/base/units';
import { FINISHED_TASK_BYTES, type Retention } from '@reeve/scheduler';

type Limits = Pick<Retention, 'retainFinishedMax' | 'retainFinishedBytes'>;

/** The kind of server that stores the tree. */
export type ServerKind = 'reeve' | 'zookeeper';

/**
 * Apache ZooKeeper has a 1,000 MB heap by default, and other applications may share it. Failed tasks have an allowance
 * of their own, and deletion can lag by a factor of two, so four times these limits must fit in half of that heap.
 */
const DEFAULTS: Readonly<Record<ServerKind, Limits>> = {
  reeve: { retainFinishedMax: 100_000, retainFinishedBytes: 512 * MEBIBYTE },
  zookeeper: { retainFinishedMax: 50_000, retainFinishedBytes: 64 * MEBIBYTE },
};

/** The same reasoning for a small coordinator: finished tasks alone must not make it refuse new work. */
const CAPACITY_SHARE = 1 / 8;
/** The share for failed families that each exceed the limits. */
const FAMILY_SHARE = 1 / 4;

/** Completes the configured limits with the defaults for the server and its capacity. */
export function chooseRetentionLimits(
  configured: Partial<Limits>,
  server: ServerKind,
  capacityBytes = Number.POSITIVE_INFINITY,
): Limits {
  const defaults = DEFAULTS[server];
  const bytes = Math.ceil(capacityBytes * CAPACITY_SHARE);
  return {
    retainFinishedMax:
      configured.retainFinishedMax ?? Math.min(defaults.retainFinishedMax, Math.ceil(bytes / FINISHED_TASK_BYTES)),
    retainFinishedBytes: configured.retainFinishedBytes ?? Math.min(defaults.retainFinishedBytes, bytes),
  };
}

/** Returns the memory for failed families that each exceed the limits. */
export function chooseFamilyBytes(server: ServerKind, capacityBytes: number | undefined): number {
  return capacityBytes === undefined ? DEFAULTS[server].retainFinishedBytes : Math.ceil(capacityBytes * FAMILY_SHARE);
}
