import type { Retention } from '@reeve/scheduler';

type Limits = Pick<Retention, 'retainFinishedMax' | 'retainFinishedBytes'>;

/** The kind of server that stores the tree. */
export type ServerKind = 'reeve' | 'zookeeper';

const MEBIBYTE = 1024 * 1024;

/**
 * Apache ZooKeeper has a 1,000 MB heap by default, and other applications may share it. Failed tasks have an allowance
 * of their own, and deletion can lag by a factor of two, so four times these limits must fit in half of that heap.
 */
const DEFAULTS: Readonly<Record<ServerKind, Limits>> = {
  reeve: { retainFinishedMax: 100_000, retainFinishedBytes: 512 * MEBIBYTE },
  zookeeper: { retainFinishedMax: 50_000, retainFinishedBytes: 64 * MEBIBYTE },
};

/** Completes the configured limits with the defaults for the server. */
export function chooseRetentionLimits(configured: Partial<Limits>, server: ServerKind): Limits {
  const defaults = DEFAULTS[server];
  return {
    retainFinishedMax: configured.retainFinishedMax ?? defaults.retainFinishedMax,
    retainFinishedBytes: configured.retainFinishedBytes ?? defaults.retainFinishedBytes,
  };
}
