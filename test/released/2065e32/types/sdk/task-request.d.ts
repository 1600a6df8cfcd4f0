import { type Tags, type TaskId, type TaskSpec } from '../tasks/index.ts';
import { type UniqueOptions } from './unique-options.ts';
export interface SubmitOptions {
    readonly id?: string;
    readonly queue?: string;
    readonly priority?: number;
    readonly delayMs?: number;
    readonly timeoutMs?: number;
    readonly retries?: number;
    readonly backoffMs?: number;
    readonly backoffMaxMs?: number;
    readonly repeat?: "repeatable" | "once";
    readonly keys?: readonly string[];
    readonly unique?: UniqueOptions | string;
    readonly on?: Readonly<Record<string, string>>;
    readonly memoryMb?: number;
    readonly tags?: Tags;
    readonly notify?: string;
    readonly retryOf?: string;
    readonly trace?: "link" | "child";
}
export interface HandlerRequest extends SubmitOptions {
    readonly handler: string;
    readonly payload?: unknown;
}
export interface CommandRequest extends SubmitOptions {
    readonly argv: readonly string[];
    readonly cwd?: string;
    readonly env?: Readonly<Record<string, string>>;
    readonly shell?: string;
}
export type TaskRequest = HandlerRequest | CommandRequest;
interface Abortable {
    readonly signal?: AbortSignal | undefined;
}
export type SubmitHandlerOptions = SubmitOptions & Abortable;
export type SubmitCommandOptions = Omit<CommandRequest, "argv"> & Abortable;
export declare function specOf(task: TaskRequest, now: number): TaskSpec;
export declare function taskIdOf(text: string): TaskId;
export declare function tagsOf(tags?: Tags): Pick<TaskSpec, "tags">;
export {};
