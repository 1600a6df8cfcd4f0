import type { Reeve } from '@reeve/sdk';
import { type IndexFilter, searchedSince, type TaskIndex } from '@reeve/task-index';
import type { IdempotencyStore } from './api/idempotency/idempotency-store.ts';
import type { ReplayCache } from './api/idempotency/replay-cache.ts';
import type { Overview } from './api/schemas/responses.ts';
import type { Audit } from './audit/audit.ts';
import type { TokenAuthenticator } from './auth/tokens/token-authenticator.ts';
import type { UserDirectory } from './auth/users/user-directory.ts';
import type { TokenVerifier } from './browsers/token-verifier.ts';
import type { CachedValue } from './cache/cached-value.ts';
import type { ClusterCaches } from './cache/cluster-caches.ts';
import type { SharedReads } from './cache/shared-reads.ts';
import type { TaskWatcher } from './cache/task-watcher.ts';
import type { TurnWorkers } from './remote-workers/turn-workers.ts';
import type { DeclaredPaths } from './sensitive/declared-paths.ts';

/** The state shared by all routes. */
export interface ConsoleState {
  readonly reeve: Reeve;
  readonly index: TaskIndex;
  /** The index has seen every task that finished since this time. */
  readonly startedAt: number;
  readonly watcher: TaskWatcher;
  readonly sensitive: DeclaredPaths;
  readonly caches: ClusterCaches;
  /** Reads shared by background refreshes. Tasks are keyed by id. */
  readonly shared: SharedReads;
  readonly tokens: TokenAuthenticator;
  readonly directory: UserDirectory;
  readonly taskTokens: TokenVerifier;
  readonly audit: Audit;
  readonly idempotency: IdempotencyStore;
  /** Recent worker registrations, by idempotency key. */
  readonly registrations: ReplayCache;
  /** The console's signing secret. */
  readonly secret: Buffer;
  /** Workers that connect over HTTP. */
  readonly turnWorkers: TurnWorkers;
  readonly overview: CachedValue<Overview>;
}

/** Response fields that report when older tasks were not searched or are not indexed. */
export function describeSearchRange({ index }: Pick<ConsoleState, 'index'>, filter: IndexFilter) {
  const [since, completeTo] = [searchedSince(index.rows, filter), index.completeTo(filter)];
  return { ...(since !== undefined && { searchedSince: since }), ...(completeTo !== undefined && { completeTo }) };
}

/** Response fields that report when the index is still loading. */
export function describeLoading({ index, watcher }: Pick<ConsoleState, 'index' | 'watcher'>) {
  return watcher.phase === 'following' ? {} : { reading: { tasks: index.unreadTasks } };
}

/** Whether the console can reach a coordinator. */
export async function isConnected({ caches }: Pick<ConsoleState, 'caches'>): Promise<boolean> {
  const { away } = await caches.membership.get().catch(() => ({ away: true }));
  return away === undefined;
}
