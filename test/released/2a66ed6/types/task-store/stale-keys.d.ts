import type { Coordination, RequestOptions } from '../client/index.ts';
import { type Layout, type TaskId } from '../tasks/index.ts';
import type { PrimaryStore } from './primary-store.ts';
export interface KeySearch {
    readonly client: Coordination;
    readonly layout: Layout;
    readonly store: PrimaryStore;
    readonly bucket: string;
    readonly isGone: (taskId: TaskId) => boolean;
    readonly now: number;
}
export declare function sweepKeys(search: KeySearch, options?: RequestOptions): Promise<number>;
