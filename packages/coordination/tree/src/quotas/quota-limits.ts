import type { Octets } from '@reeve/wire';

/** The limits of one quota; -1 means unlimited. A hard limit overrides the soft limit of the same kind. */
export interface QuotaLimits {
  readonly znodes: number;
  readonly znodesHard: number;
  readonly bytes: number;
  readonly bytesHard: number;
}

/** The usage of a quota's subtree, including its root. */
export interface QuotaUsage {
  znodes: number;
  bytes: number;
}

/** A write that would exceed a limit. */
export interface QuotaExcess {
  /** The path that the quota is set on. */
  readonly root: string;
  readonly of: 'znodes' | 'bytes';
  /** Exceeding a hard limit rejects the write. Exceeding a soft limit only logs it. */
  readonly limit: 'hard' | 'soft';
  readonly allowed: number;
  /** The usage after the write. */
  readonly wanted: number;
}

/** No limit. */
const NONE = -1;

/**
 * Parses `zookeeper_limits` (ZooKeeper's StatsTrack), such as `count=3,bytes=1000=;byteHardLimit=-1;countHardLimit=-1`.
 * Pairs are separated by commas or semicolons. A missing or non-numeric value means no limit.
 */
export function parseLimits(text: Octets | null): QuotaLimits {
  const values = new Map((text ?? '').split(/[,;]+/).map(pair));
  return {
    znodes: values.get('count') ?? NONE,
    znodesHard: values.get('countHardLimit') ?? NONE,
    bytes: values.get('bytes') ?? NONE,
    bytesHard: values.get('byteHardLimit') ?? NONE,
  };
}

/** Formats the data of `zookeeper_stats`. */
export function statsText(usage: QuotaUsage): string {
  return `count=${usage.znodes},bytes=${usage.bytes}`;
}

/**
 * Returns the limit that a write would exceed, preferring a hard one. As in ZooKeeper, only the dimensions that the
 * write changes are checked, so a write that adds no znode ignores the count limit.
 */
export function findExcess(
  quota: { readonly root: string; readonly limits: QuotaLimits; readonly usage: QuotaUsage },
  growth: QuotaUsage,
): QuotaExcess | undefined {
  const { root, limits, usage } = quota;
  const znodes = { root, of: 'znodes', wanted: usage.znodes + growth.znodes } as const;
  const bytes = { root, of: 'bytes', wanted: usage.bytes + growth.bytes } as const;
  const ofZnodes = growth.znodes === 0 ? undefined : checkLimit(znodes, limits.znodes, limits.znodesHard);
  if (ofZnodes?.limit === 'hard' || growth.bytes === 0) return ofZnodes;
  const ofBytes = checkLimit(bytes, limits.bytes, limits.bytesHard);
  return ofBytes?.limit === 'hard' ? ofBytes : (ofZnodes ?? ofBytes);
}

function checkLimit(
  candidate: Pick<QuotaExcess, 'root' | 'of' | 'wanted'>,
  soft: number,
  hard: number,
): QuotaExcess | undefined {
  const limit = hard > NONE ? 'hard' : 'soft';
  const allowed = limit === 'hard' ? hard : soft;
  return allowed > NONE && candidate.wanted > allowed ? { ...candidate, limit, allowed } : undefined;
}

function pair(text: string): [string, number] {
  const [name = '', value = ''] = text.split('=');
  return [name, /^-?\d+$/.test(value) ? Number(value) : NONE];
}
