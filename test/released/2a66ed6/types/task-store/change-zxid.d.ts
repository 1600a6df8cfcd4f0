import type { Coordination, RequestOptions } from '../client/index.ts';
import { type Layout } from '../tasks/index.ts';
export declare const STATE_FOLDERS: readonly [
    "tasks",
    "statuses",
    "retries",
    "assignments",
    "batches"
];
export declare function readChangeZxid(client: Coordination, layout: Layout, options?: RequestOptions): Promise<number>;
