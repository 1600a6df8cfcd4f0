import type { WatchedEvent } from '../../client/index.ts';
import type { Layout, TaskId } from '../../tasks/index.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { type PublishedChange, type TaskChange } from './task-changes.ts';
export interface WatchOptions {
    readonly taskIds?: TaskId | readonly TaskId[];
    readonly progress?: boolean;
    readonly signal?: AbortSignal;
}
export interface FeedOptions extends WatchOptions {
    readonly published?: boolean;
    readonly onRewritten?: (taskId: TaskId) => void;
    readonly onEvent?: (event: WatchedEvent) => void;
}
export declare class ChangeFeed {
    #private;
    constructor(connection: ReconnectingClient, layout: Layout, options: FeedOptions);
    read(): AsyncGenerator<TaskChange | PublishedChange>;
    flush(): Promise<void>;
}
