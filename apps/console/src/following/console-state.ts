import type { Reeve } from '@reeve/sdk';
import { type IndexFilter, searchedSince, type TaskIndex } from '@reeve/task-index';
import type { Overview } from '../api/answers.ts';
import type { Audit } from '../audit/audit.ts';
import type { TurnWorkers } from '../remote-workers/turn-workers.ts';
import type { TokenHolders } from '../tokens/token-holders.ts';
import type { KeptValue } from './kept-value.ts';
import type { SharedReads } from './shared-reads.ts';
import type { Looks } from './surroundings.ts';
import type { TaskFollower } from './task-follower.ts';

/** All that a console knows, and the way to Reeve. */
export interface ConsoleState {
  readonly reeve: Reeve;
  readonly index: TaskIndex;
  readonly follower: TaskFollower;
  readonly looks: Looks;
  /** What pages ask for again and again; a task has its id for a name. */
  readonly shared: SharedReads;
  readonly tokens: TokenHolders;
  readonly audit: Audit;
  /** Those that speak HTTP. */
  readonly turnWorkers: TurnWorkers;
  /** Made once for all who look. */
  readonly overview: KeptValue<Overview>;
}

/** How far back a filter looks, for answers that may lack older tasks. */
export function searchOf({ index }: Pick<ConsoleState, 'index'>, filter: IndexFilter) {
  const [since, completeTo] = [searchedSince(index.rows, filter), index.completeTo(filter)];
  return { ...(since !== undefined && { searchedSince: since }), ...(completeTo !== undefined && { completeTo }) };
}

/** How much of the index is still to be read, for answers that may not be whole. */
export function readingOf({ index, follower }: Pick<ConsoleState, 'index' | 'follower'>) {
  return follower.phase === 'following' ? {} : { reading: { tasks: index.unreadTasks } };
}
