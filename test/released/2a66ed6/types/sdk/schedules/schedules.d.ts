import type { Layout, TaskId } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { type BackfilledTick, type BackfillOptions } from './backfill.ts';
import { type ApplyOptions, type ApplyReport, type PutResult } from './schedule-apply.ts';
import { type ScheduleReport } from './schedule-report.ts';
import { type AnyScheduleRequest, type HandlerScheduleRequest, type ScheduleRequest } from './schedule-request.ts';
export interface PutReport extends ScheduleReport {
    readonly result: PutResult;
}
export type { BackfilledTick, BackfillOptions };
export declare class Schedules {
    #private;
    constructor(connection: ReconnectingClient, layout: Layout);
    put<Input, Payload, Result>(name: string, request: HandlerScheduleRequest<Input, Payload, Result>, options?: CallOptions): Promise<PutReport>;
    put(name: string, request: ScheduleRequest, options?: CallOptions): Promise<PutReport>;
    names(options?: CallOptions): Promise<readonly string[]>;
    list(options?: CallOptions): Promise<readonly ScheduleReport[]>;
    get(name: string, options?: CallOptions): Promise<ScheduleReport>;
    next(name: string, { count, ...options }?: CallOptions & {
        readonly count?: number;
    }): Promise<readonly number[]>;
    run(name: string, { id, ...options }?: CallOptions & {
        readonly id?: string;
    }): Promise<{
        readonly taskId: TaskId;
        readonly joined?: true;
    }>;
    backfill(name: string, backfill: BackfillOptions): Promise<readonly BackfilledTick[]>;
    pause(name: string, { reason, ...options }?: CallOptions & {
        readonly reason?: string;
    }): Promise<ScheduleReport>;
    resume(name: string, { missed, ...options }?: CallOptions & {
        readonly missed?: "submit" | undefined;
    }): Promise<ScheduleReport>;
    delete(name: string, { tasks, ...options }?: CallOptions & {
        readonly tasks?: "cancel" | undefined;
    }): Promise<void>;
    apply(requests: Readonly<Record<string, AnyScheduleRequest>>, options?: ApplyOptions): Promise<readonly ApplyReport[]>;
}
