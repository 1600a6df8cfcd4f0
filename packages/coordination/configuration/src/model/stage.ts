import { createHash } from 'node:crypto';
import { configError } from '../config-error.ts';

/**
 * Selects the followers that receive a rollout: a share of those that have all the labels. An empty stage selects every
 * follower.
 */
export interface Stage {
  /** A fraction above 0 and up to 1. Selection hashes the follower id, so a larger share includes a smaller one. */
  readonly share?: number;
  readonly labels?: Readonly<Record<string, string>>;
}

/** The attributes of a follower that stages select on. */
export interface FollowerIdentity {
  /** An id that is stable across restarts, such as the host name. */
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Whether a stage selects the follower. */
export function reaches(stage: Stage, { id, labels }: FollowerIdentity): boolean {
  const { share = 1, labels: wanted = {} } = stage;
  return Object.entries(wanted).every(([name, value]) => labels[name] === value) && hashToFraction(id) < share;
}

/** @throws ConfigError `stage_invalid` */
export function checkStage(stage: Stage): Stage {
  const { share } = stage;
  if (share === undefined || (share > 0 && share <= 1)) return stage;
  throw configError({
    code: 'stage_invalid',
    reason: `share must be greater than 0 and at most 1 (100%); got ${share}`,
  });
}

/** Hashes an id to a number in [0, 1). The mapping must never change. */
function hashToFraction(id: string): number {
  return createHash('sha256').update(id).digest().readUInt32BE() / 2 ** 32;
}
