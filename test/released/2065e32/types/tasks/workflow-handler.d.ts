export declare function workflowHandler(workflow: string): string;
export declare function workflowOf(handler: string): string | undefined;
