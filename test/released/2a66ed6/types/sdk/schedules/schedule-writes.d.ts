import type { StoredSchedule } from '../../schedules/index.ts';
import type { ScheduleStore, WriteResult } from '../../task-store/schedules/schedule-store.ts';
import type { Layout, NewTask, TaskId } from '../../tasks/index.ts';
import { ReeveError } from '../reeve-error.ts';
export type Library = typeof import('../../schedules/index.ts');
export declare const TRIES_MAX = 20;
export declare function retryOnConflict<T>(work: () => Promise<T>): Promise<T>;
export declare class WriteConflict extends ReeveError {
    constructor();
}
export declare function requireWritten(write: Promise<WriteResult>, { root }: Layout): Promise<void>;
export declare function readExisting(store: ScheduleStore, name: string): Promise<StoredSchedule>;
export declare function unknownSchedule(name: string): ReeveError;
export declare function submitExtraTasks(store: ScheduleStore, { name, parallel }: {
    readonly name: string;
    readonly parallel?: number | undefined;
}, buildTasks: (stored: StoredSchedule) => readonly NewTask[]): Promise<TaskId | undefined>;
