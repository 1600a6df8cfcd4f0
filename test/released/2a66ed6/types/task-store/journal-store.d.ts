import type { Coordination, RequestOptions } from '../client/index.ts';
import { type JournalEntry, type JournalRecord, type Layout, type TaskId } from '../tasks/index.ts';
export interface StoredJournal {
    readonly record: JournalRecord;
    readonly entries: readonly JournalEntry[];
}
export declare function readJournal(client: Coordination, { layout, taskId }: {
    readonly layout: Layout;
    readonly taskId: TaskId;
}, options?: RequestOptions): Promise<StoredJournal | undefined>;
export interface JournalOwner extends Pick<JournalRecord, "submittedAt" | "run"> {
    readonly taskId: TaskId;
    readonly workerId: string;
    batch(): string | undefined;
    isActive(): boolean;
}
type Taken = "taken";
export declare class JournalStore {
    #private;
    constructor(client: Coordination, layout: Layout, owner: JournalOwner);
    open(): Promise<StoredJournal | Taken>;
    record(entry: JournalEntry): Promise<"recorded" | Taken>;
    findSignalTime(names: readonly string[]): Promise<number | undefined>;
    receive(entry: JournalEntry, now: number): Promise<JournalEntry | undefined | Taken>;
}
export {};
