import type { WatchedEvent, Znode } from '../client/index.ts';
import type { Layout } from './layout.ts';
import type { PendingTask } from './pending-task.ts';
import type { TaskReading } from './scheduler-state.ts';
export declare class BroughtSpecs {
    #private;
    constructor(layout: Layout);
    told({ path, content }: Pick<WatchedEvent, "path" | "content">): void;
    forget(): void;
    readingsOf(tasks: readonly PendingTask[]): readonly TaskReading[] | undefined;
    of(taskId: string): Znode | undefined;
}
