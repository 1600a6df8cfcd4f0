import type { Schedule } from '../../schedules/index.ts';
import type { NamedHandler } from '../handlers/handler.ts';
import type { Duration, SubmitOnlyOption, SubmitOptions } from '../options/submit-options.ts';
import { type CommandRequest, type HandlerRequest } from '../submit/task-request.ts';
export type ScheduledTaskRequest = Omit<HandlerRequest, SubmitOnlyOption> | Omit<CommandRequest, SubmitOnlyOption>;
export interface ScheduleRequest {
    readonly cron?: string | readonly string[];
    readonly every?: Duration;
    readonly everyMs?: number;
    readonly phase?: Duration;
    readonly phaseMs?: number;
    readonly timeZone?: string;
    readonly spread?: Duration;
    readonly spreadMs?: number;
    readonly from?: Date | number | string;
    readonly until?: Date | number | string;
    readonly except?: string | readonly string[];
    readonly times?: number;
    readonly overlap?: Schedule["overlap"];
    readonly missed?: Schedule["missed"];
    readonly late?: Duration;
    readonly lateMs?: number;
    readonly pauseAfterFailures?: number;
    readonly task: ScheduledTaskRequest;
}
export interface HandlerScheduleRequest<Input = unknown, Payload = unknown, Result = unknown> extends Omit<ScheduleRequest, "task"> {
    readonly task: Omit<SubmitOptions, SubmitOnlyOption> & {
        readonly handler: NamedHandler<Input, Payload, Result>;
    } & (undefined extends Input ? {
        readonly payload?: NoInfer<Input>;
    } : {
        readonly payload: NoInfer<Input>;
    });
}
export type AnyScheduleRequest = ScheduleRequest | HandlerScheduleRequest;
export declare function buildSchedule(name: string, given: AnyScheduleRequest): Promise<Schedule>;
export declare function asInvalidSchedule<T>(work: () => T): T;
