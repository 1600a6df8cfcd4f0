import { type TaskStatus } from '../tasks/index.ts';
import type { Pause, Schedule, TickRecord } from './schedule.ts';
export declare function afterFinishing(record: TickRecord, ended: readonly TaskStatus[]): TickRecord;
export declare function pauseAfter({ pauseAfterFailures, paused }: Schedule, { failures }: TickRecord, { now, last }: {
    readonly now: number;
    readonly last: TaskStatus | undefined;
}): Pause | undefined;
