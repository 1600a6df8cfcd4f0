import { CodedError } from '../base/index.ts';
import type { Schedule, TickRecord } from './schedule.ts';
export declare const SCHEDULE_RECORD_VERSION = 1;
export interface ScheduleRecordFacts {
    readonly code: "schedule_unreadable";
    readonly record: "schedule" | "ticks";
    readonly issue: string;
}
export declare class ScheduleRecordError extends CodedError<ScheduleRecordFacts> {
    constructor(record: ScheduleRecordFacts["record"], issue: string);
}
export declare function encodeSchedule({ task, ...rest }: Schedule): Buffer;
export declare function decodeSchedule(data: Uint8Array | null): Schedule;
export declare function encodeTicks(record: TickRecord): Buffer;
export declare function decodeTicks(data: Uint8Array | null): TickRecord;
