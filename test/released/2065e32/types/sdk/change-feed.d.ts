import type { WatchedEvent } from '../client/index.ts';
import { type Layout, type TaskId } from '../tasks/index.ts';
import type { Link } from './link.ts';
import { type TaskChange } from './task-changes.ts';
export interface WatchOptions {
    readonly taskIds?: TaskId | readonly TaskId[];
    readonly progress?: boolean;
    readonly signal?: AbortSignal;
}
export interface FeedOptions extends WatchOptions {
    readonly onRewritten?: (taskId: TaskId) => void;
    readonly onEvent?: (event: WatchedEvent) => void;
}
export declare class ChangeFeed {
    #private;
    constructor(link: Link, layout: Layout, options: FeedOptions);
    read(): AsyncGenerator<TaskChange>;
}
