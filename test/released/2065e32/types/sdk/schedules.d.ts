import { type Layout, type TaskId } from '../tasks/index.ts';
import type { CallOptions } from './call.ts';
import type { Link } from './link.ts';
import { type ApplyOptions, type ApplyReport, type PutResult } from './schedule-apply.ts';
import { type ScheduleReport } from './schedule-report.ts';
import { type ScheduleRequest } from './schedule-request.ts';
export interface PutReport extends ScheduleReport {
    readonly result: PutResult;
}
export interface BackfillOptions extends CallOptions {
    readonly from: Date | number | string;
    readonly until: Date | number | string;
    readonly parallel?: number | undefined;
    readonly mode?: "submit" | "dry" | undefined;
}
export interface BackfilledTick {
    readonly at: number;
    readonly taskId: TaskId;
}
export declare class Schedules {
    #private;
    constructor(link: Link, layout: Layout);
    put(name: string, request: ScheduleRequest, options?: CallOptions): Promise<PutReport>;
    names(options?: CallOptions): Promise<readonly string[]>;
    list(options?: CallOptions): Promise<readonly ScheduleReport[]>;
    get(name: string, options?: CallOptions): Promise<ScheduleReport>;
    next(name: string, { count, ...options }?: CallOptions & {
        readonly count?: number;
    }): Promise<readonly number[]>;
    run(name: string, options?: CallOptions): Promise<{
        readonly taskId: TaskId;
        readonly joined?: true;
    }>;
    backfill(name: string, { from, until, parallel, mode, ...options }: BackfillOptions): Promise<readonly BackfilledTick[]>;
    pause(name: string, { reason, ...options }?: CallOptions & {
        readonly reason?: string;
    }): Promise<ScheduleReport>;
    resume(name: string, { missed, ...options }?: CallOptions & {
        readonly missed?: "submit" | undefined;
    }): Promise<ScheduleReport>;
    delete(name: string, { tasks, ...options }?: CallOptions & {
        readonly tasks?: "cancel" | undefined;
    }): Promise<void>;
    apply(requests: Readonly<Record<string, ScheduleRequest>>, options?: ApplyOptions): Promise<readonly ApplyReport[]>;
}
