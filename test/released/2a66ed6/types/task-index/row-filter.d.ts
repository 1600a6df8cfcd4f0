import type { TaskId } from '../tasks/index.ts';
import { type IndexFilter } from './index-filter.ts';
import type { IndexRows } from './index-rows.ts';
import { RowSelection, type RowTest } from './row-selection.ts';
export declare function searchedSince(rows: IndexRows, { tag, parent, retryOf, fairnessKey, text }: IndexFilter): number | undefined;
export declare function selectRows(rows: IndexRows, filter: IndexFilter, before?: TaskId): RowSelection;
export declare function cellMask(rows: IndexRows, filter: IndexFilter): Uint8Array;
export declare function inCells(rows: IndexRows, cells: Uint8Array): RowTest;
