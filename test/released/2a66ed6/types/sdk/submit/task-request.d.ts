import { type Tags, type TaskId, type TaskSpec } from '../../tasks/index.ts';
import type { SubmitOptions } from '../options/submit-options.ts';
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
export declare function buildSpec(request: TaskRequest, now: number): TaskSpec;
export declare function expandFanOut(request: TaskRequest): TaskRequest;
export declare function taskIdOf(text: string): TaskId;
export declare function parseTags(tags?: Tags): Pick<TaskSpec, "tags">;
export {};
