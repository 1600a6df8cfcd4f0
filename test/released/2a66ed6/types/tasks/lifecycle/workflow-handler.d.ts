export declare function workflowHandler(workflow: string): string;
export declare function parseWorkflowName(handler: string): string | undefined;
export type FanOutKind = "shards" | "hosts";
export declare function fanOutHandler(kind: FanOutKind, name: string): string;
export declare function parseFanOutKind(handler: string): FanOutKind | undefined;
export declare const FAN_OUT_ITEMS_MAX = 10000;
export interface HandlerCall {
    readonly handler?: unknown;
    readonly payload?: unknown;
}
export type WorkClass = {
    readonly kind: "command" | "handler";
} | {
    readonly kind: "workflow";
    readonly name: string;
    readonly fanOut: FanOutKind | undefined;
};
export declare function classifyWork(work: HandlerCall | {
    readonly kind: "command";
}): WorkClass;
export declare function isWorkflow({ work }: {
    readonly work: Parameters<typeof classifyWork>[0];
}): boolean;
export declare function findFanOutKind(work: Parameters<typeof classifyWork>[0]): FanOutKind | undefined;
export declare function listPartKeys(work: Parameters<typeof classifyWork>[0]): readonly unknown[];
export declare function hasWaitSteps(task: HandlerCall): boolean;
