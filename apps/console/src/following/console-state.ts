import type { Reeve } from '@reeve/sdk';
import { type IndexFilter, searchedSince, type TaskIndex } from '@reeve/task-index';
import type { Overview } from '../api/answers.ts';
import type { IdempotencyStore } from '../api/idempotency-store.ts';
import type { ReplayCache } from '../api/replay-cache.ts';
import type { Audit } from '../audit/audit.ts';
import type { TurnWorkers } from '../remote-workers/turn-workers.ts';
import type { TokenHolders } from '../tokens/token-holders.ts';
import type { KeptValue } from './kept-value.ts';
import type { SharedReads } from './shared-reads.ts';
import type { Looks } from './surroundings.ts';
import type { TaskFollower } from './task-follower.ts';

/** The state shared by all routes. */
export interface ConsoleState {
  readonly reeve: Reeve;
  readonly index: TaskIndex;
  readonly follower: TaskFollower;
  readonly looks: Looks;
  /** Reads shared by background refreshes. Tasks are keyed by id. */
  readonly shared: SharedReads;
  readonly tokens: TokenHolders;
  readonly audit: Audit;
  readonly idempotency: IdempotencyStore;
  /** Recent worker registrations, by idempotency key. */
  readonly registrations: ReplayCache;
  /** The console's signing secret. */
  readonly secret: Buffer;
  /** Workers that connect over HTTP. */
  readonly turnWorkers: TurnWorkers;
  readonly overview: KeptValue<Overview>;
}

/** Response fields that report when older tasks were not searched or are not indexed. */
export function searchOf({ index }: Pick<ConsoleState, 'index'>, filter: IndexFilter) {
  const [since, completeTo] = [searchedSince(index.rows, filter), index.completeTo(filter)];
  return { ...(since !== undefined && { searchedSince: since }), ...(completeTo !== undefined && { completeTo }) };
}

/** Response fields that report when the index is still loading. */
export function readingOf({ index, follower }: Pick<ConsoleState, 'index' | 'follower'>) {
  return follower.phase === 'following' ? {} : { reading: { tasks: index.unreadTasks } };
}
