import type { Coordination, ReadResult, TransactionPart } from '../client/index.ts';
import { type Cancellation, type Layout, type TaskId } from '../tasks/index.ts';
export declare function readCancellation(client: Coordination, { layout, taskId }: {
    readonly layout: Layout;
    readonly taskId: TaskId;
}): Promise<Cancellation | undefined>;
export declare function toCancellation(result: ReadResult | undefined): Cancellation | undefined;
export declare function planCancelRequest(path: string, wanted: Cancellation, existing: ReadResult | undefined): readonly TransactionPart[];
