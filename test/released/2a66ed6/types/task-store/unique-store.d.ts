import type { Coordination, RequestOptions, TransactionPart } from '../client/index.ts';
import { type Layout, type NewTask, type TaskId, type TaskSpec, type UniqueKey } from '../tasks/index.ts';
export interface UniqueTask extends NewTask {
    readonly spec: TaskSpec & {
        readonly unique: UniqueKey;
    };
}
export type UniqueOutcome = {
    readonly kind: "submitted";
} | {
    readonly kind: "taken";
    readonly by: TaskId;
} | {
    readonly kind: "open";
};
export declare class UniqueStore {
    #private;
    constructor(client: Coordination, layout: Layout);
    submit(tasks: readonly UniqueTask[], options?: RequestOptions): Promise<readonly UniqueOutcome[]>;
}
export declare function reclaimParts(client: Coordination, { layout, taskId, spec }: {
    readonly layout: Layout;
    readonly taskId: TaskId;
    readonly spec: TaskSpec;
}, options?: RequestOptions): Promise<readonly TransactionPart[]>;
