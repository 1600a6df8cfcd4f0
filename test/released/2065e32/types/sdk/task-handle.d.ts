import type { TaskDescription, TaskId, TaskStatus } from '../tasks/index.ts';
import type { CallOptions } from './call.ts';
export interface TaskReport extends TaskDescription {
    readonly reason?: {
        readonly code: string;
        readonly message: string;
    };
}
export interface CancelOptions extends CallOptions {
    readonly by?: string;
    readonly reason?: string;
}
export interface RetryOptions extends CallOptions {
    readonly by?: string;
}
export interface TaskHandle<Result = unknown> {
    readonly taskId: TaskId;
    readonly joined: boolean;
    describe(options?: CallOptions): Promise<TaskReport>;
    finished(options?: CallOptions): Promise<TaskStatus>;
    result(options?: CallOptions): Promise<Result>;
    cancel(options?: CancelOptions): Promise<void>;
    start(options?: CallOptions): Promise<void>;
    retry(options?: RetryOptions): Promise<void>;
}
