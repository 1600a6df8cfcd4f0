import { findFanOutKind, hasWaitSteps } from '../lifecycle/workflow-handler.ts';
import { findPayloadBlob } from './blobs.ts';
import type { TaskSpec } from './task.ts';

/** A capability that masters or workers of earlier releases lack. Each process lists its own in its record. */
export type Feature =
  | 'answers'
  | 'blobs'
  | 'branching'
  | 'counts'
  | 'deadlines'
  | 'durable'
  | 'durable_fallback'
  | 'fairness'
  | 'families'
  | 'history'
  | 'keep_order'
  | 'kept_keys'
  | 'pinning'
  | 'rates'
  | 'resources'
  | 'restarts'
  | 'sensitive'
  | 'shards'
  | 'signal_starts'
  | 'step_limits'
  | 'streams'
  | 'undo_steps';

/** The features that a master of this release supports. */
export const MASTER_FEATURES: readonly Feature[] = [
  'answers',
  'blobs',
  'counts',
  'deadlines',
  'durable',
  'fairness',
  'families',
  'history',
  'keep_order',
  'kept_keys',
  'pinning',
  'rates',
  'resources',
  'restarts',
  'shards',
  'signal_starts',
  'step_limits',
  'streams',
];

/** The features that a worker of this release supports. */
export const WORKER_FEATURES: readonly Feature[] = [
  'answers',
  'blobs',
  'branching',
  'durable',
  'families',
  'keep_order',
  'restarts',
  'sensitive',
  'shards',
  'undo_steps',
];

/** Spec fields that a reader must not ignore. A spec that has one is version 2, which earlier releases skip. */
const VERSION_2_FIELDS: readonly (keyof TaskSpec)[] = ['needs', 'shard'];

/** Whether the master or worker with this record supports the feature. */
export function hasFeature(record: { readonly features?: readonly string[] }, feature: Feature): boolean {
  return record.features?.includes(feature) ?? false;
}

/** Returns the lowest record version that can hold the spec. */
export function toSpecVersion(spec: TaskSpec): 1 | 2 | 3 {
  if (findPayloadBlob(spec.work) !== undefined) return 3;
  if (findFanOutKind(spec.work) !== undefined) return 2;
  if (spec.work.kind === 'handler' && hasWaitSteps(spec.work)) return 2;
  return VERSION_2_FIELDS.some((field) => spec[field] !== undefined) ? 2 : 1;
}

/** Returns the highest version of specs that the master with this record reads. */
export function toSpecVersionMax(record: { readonly features?: readonly string[] }): 1 | 2 | 3 {
  if (record.features === undefined) return 1;
  return hasFeature(record, 'blobs') ? 3 : 2;
}
