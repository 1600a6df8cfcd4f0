import { type ChildOptions, type TaskId } from '../../sdk/index.ts';
import type { ChildAnswer, ChildRequest } from '../../sdk/in-handler.ts';
export type ChildHandlers = Readonly<Record<string, (payload: never) => unknown>>;
export interface SubmittedChild {
    readonly taskId: TaskId;
    readonly handler: string;
    readonly payload: unknown;
    readonly options: ChildOptions;
}
export declare class ChildAnswers {
    #private;
    readonly changed: Set<string>;
    onIdle: (() => void) | undefined;
    constructor(handlers: ChildHandlers, parent: TaskId);
    get hasRunning(): boolean;
    get isBusy(): boolean;
    idle(): Promise<void>;
    outwaitRunning(): void;
    cancelRunning(): void;
    get submitted(): readonly SubmittedChild[];
    answer(request: ChildRequest): Promise<ChildAnswer>;
}
