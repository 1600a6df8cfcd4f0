import type { TaskId, TraceContext } from '../tasks/index.ts';
import type { ReeveFacts } from './reeve-error.ts';
import type { HandlerRequest, TaskRequest } from './task-request.ts';
import type { Placed } from './unique-submitter.ts';
export type ChildMark = {
    readonly nth: number;
} | {
    readonly key: string;
};
export type ChildRequest = {
    readonly do: "submit";
    readonly task: HandlerRequest;
    readonly mark?: ChildMark;
    readonly trace?: TraceContext;
} | {
    readonly do: "submit_step";
    readonly task: TaskRequest;
    readonly mark: ChildMark;
} | {
    readonly do: "finished";
    readonly taskId: TaskId;
    readonly how: ChildPlace["how"];
} | {
    readonly do: "describe" | "start";
    readonly taskId: TaskId;
} | {
    readonly do: "retry";
    readonly taskId: TaskId;
    readonly by?: string;
} | {
    readonly do: "cancel";
    readonly taskId: TaskId;
    readonly by?: string;
    readonly reason?: string;
};
export type ChildPlace = Placed;
export type ChildAnswer = {
    readonly kind: "done";
    readonly value?: unknown;
} | {
    readonly kind: "failed";
    readonly facts: ReeveFacts;
    readonly message: string;
};
