import type { Schedule } from '../schedules/index.ts';
import { type CommandRequest, type HandlerRequest } from './task-request.ts';
type OfOneTask = "id" | "delayMs" | "retryOf" | "trace";
export type ScheduledTaskRequest = Omit<HandlerRequest, OfOneTask> | Omit<CommandRequest, OfOneTask>;
export interface ScheduleRequest {
    readonly cron?: string | readonly string[];
    readonly everyMs?: number;
    readonly phaseMs?: number;
    readonly timeZone?: string;
    readonly spreadMs?: number;
    readonly from?: Date | number | string;
    readonly until?: Date | number | string;
    readonly except?: string | readonly string[];
    readonly times?: number;
    readonly overlap?: Schedule["overlap"];
    readonly missed?: Schedule["missed"];
    readonly lateMs?: number;
    readonly pauseAfterFailures?: number;
    readonly task: ScheduledTaskRequest;
}
export declare function scheduleOf(name: string, request: ScheduleRequest): Promise<Schedule>;
export declare function checked<T>(work: () => T): T;
export {};
