import type { TaskDescription } from '../../task-store/index.ts';
import type { JournalEntry, ReceivedSignal, TaskId, TaskStatus } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { StreamEvent, StreamOptions, StreamRequest, TaskEvent, TaskEventOptions } from '../streams/stream-types.ts';
export interface TaskReport extends TaskDescription {
    readonly reason?: {
        readonly code: string;
        readonly message: string;
    };
    readonly archived?: true;
}
export interface CancelOptions extends CallOptions {
    readonly by?: string;
    readonly reason?: string;
    readonly force?: boolean;
    readonly cascade?: boolean;
}
export interface RetryOptions extends CallOptions {
    readonly by?: string;
    readonly fresh?: boolean;
    readonly newTaskId?: string;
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
export interface SignalOptions extends CallOptions {
    readonly id?: string;
    readonly by?: string;
}
export interface SignalReceipt {
    readonly duplicate: boolean;
}
export interface PendingSignal extends ReceivedSignal {
    readonly sentAt: number;
}
export interface TaskSteps {
    readonly entries: readonly JournalEntry[];
    readonly signals: readonly PendingSignal[];
}
export interface DurableTaskHandle<Result = unknown> extends TaskHandle<Result> {
    sendSignal(name: string, payload?: unknown, options?: SignalOptions): Promise<SignalReceipt>;
    steps(options?: CallOptions): Promise<TaskSteps>;
    rerun(options?: RetryOptions): Promise<DurableTaskHandle<Result>>;
}
export interface StreamingTaskHandle<Result = unknown> extends DurableTaskHandle<Result> {
    stream<Value = unknown>(name: string, options?: StreamOptions): AsyncGenerator<StreamEvent<Value>, void>;
    events(options?: TaskEventOptions): AsyncGenerator<TaskEvent<Result>, void>;
    streamResponse(request: StreamRequest, options?: TaskEventOptions): Response;
    rerun(options?: RetryOptions): Promise<StreamingTaskHandle<Result>>;
}
