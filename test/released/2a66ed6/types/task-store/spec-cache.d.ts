import type { WatchedEvent, Znode } from '../client/index.ts';
import type { PendingTask, TaskRecords } from '../scheduler/index.ts';
import type { Layout } from '../tasks/index.ts';
export declare class SpecCache {
    #private;
    constructor(layout: Layout);
    apply({ path, content }: Pick<WatchedEvent, "path" | "content">): void;
    forget(): void;
    getRecords(tasks: readonly PendingTask[]): readonly TaskRecords[] | undefined;
    of(taskId: string): Znode | undefined;
}
