import type { ReplayPosition } from '../records/task.ts';
export type { JournalEntry, ReceivedSignal, WakeConditions } from '../records/task.ts';
export declare const JOURNAL_ENTRIES_MAX = 1000;
export declare const ORDER_PREFIX = "reeve:order ";
export declare function isStepEntry({ name }: {
    readonly name: string;
}): boolean;
export declare const JOURNAL_ENTRY_BYTES_MAX: number;
export declare const REPLAY_BYTES_MAX: number;
export declare const JOURNAL_BYTES_MAX: number;
export declare const SIGNALS_PENDING_MAX = 100;
export declare const SIGNAL_BYTES_MAX: number;
export declare const WAIT_MS_MAX: number;
export declare const AWAITED_TASKS_MAX = 1000;
export declare const SIGNAL_NAME_RULE = "1 to 128 letters, digits, \".\", \"_\", \":\" or \"-\", starting with a letter or digit";
export declare function isSignalName(value: unknown): value is string;
export declare function parseSignalName(znodeName: string): string | undefined;
export declare function toNextPosition(last: ReplayPosition, outcome: number): ReplayPosition;
