import type { Resources } from '../tasks/index.ts';
import type { IndexRows } from './index-rows.ts';
export declare function sumHeldResources(rows: IndexRows): ReadonlyMap<string, Resources>;
