import type { Handler, HandlerDefinition, WorkerParts } from '../../sdk/handlers.ts';
export type { ProgramWorker, RunningWorker, WorkerReport } from '../worker/running-worker.ts';
import type { ConnectOptions } from '../../sdk/reeve.ts';
import type { DeviceIds, ResourceAmounts, TaskId } from '../../tasks/index.ts';
export interface WorkerErrorFacts {
    readonly event: string;
    readonly taskId?: TaskId;
    readonly handler?: string;
    readonly attempt?: number;
}
export interface ProgramWorkerOptions extends Pick<ConnectOptions, "connect" | "root" | "namespace" | "auth" | "tls" | "logger">, Pick<WorkerParts, "middleware" | "onStart" | "onStop"> {
    readonly handlers: Readonly<Record<string, Handler | HandlerDefinition<unknown, unknown, unknown>["run"]>>;
    readonly concurrency?: number | undefined;
    readonly queues?: readonly string[] | undefined;
    readonly name?: string | undefined;
    readonly fleet?: string | undefined;
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly resources?: ResourceAmounts | undefined;
    readonly devices?: DeviceIds | undefined;
    readonly sessionTimeoutMs?: number | undefined;
    readonly startTimeoutMs?: number | undefined;
    readonly graceMs?: number | undefined;
    readonly drainMs?: number | undefined;
    readonly resultBytesMax?: number | undefined;
    readonly signals?: readonly NodeJS.Signals[] | undefined;
    readonly onError?: ((error: unknown, facts: WorkerErrorFacts) => void) | undefined;
}
export type WorkerRunSettings = Omit<ProgramWorkerOptions, "handlers" | "middleware" | "onStart" | "onStop">;
