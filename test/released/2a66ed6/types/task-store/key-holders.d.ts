import type { Coordination, RequestOptions } from '../client/index.ts';
import { type FoundKey, type Layout, type TaskId, type TaskSpec } from '../tasks/index.ts';
import type { MultiWrite } from './multi-write.ts';
interface KeysToRead {
    readonly layout: Layout;
    readonly hashes: readonly string[];
    readonly now?: number;
}
export declare function readKeys(client: Coordination, { layout, hashes, now }: KeysToRead, options?: RequestOptions): Promise<ReadonlyMap<string, FoundKey>>;
interface Deletion {
    readonly layout: Layout;
    readonly specs: readonly (TaskSpec | undefined)[];
    readonly rerun?: ReadonlySet<TaskId>;
}
export declare function planUndoneMarkers(client: Coordination, { layout, specs, rerun }: Deletion, options?: RequestOptions): Promise<MultiWrite<readonly [
    string,
    FoundKey
]>>;
export {};
