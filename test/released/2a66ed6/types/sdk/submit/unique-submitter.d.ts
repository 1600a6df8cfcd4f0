import { type UniqueTask } from '../../task-store/index.ts';
import { type Layout, type TaskId } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { UniqueThen } from './unique-options.ts';
export interface Placed {
    readonly taskId: TaskId;
    readonly how: "submitted" | "found" | "joined";
}
export interface OrderedCallOptions extends CallOptions {
    readonly earlier?: Promise<unknown> | undefined;
}
export declare function submitUnique({ connection, layout }: {
    readonly connection: ReconnectingClient;
    readonly layout: Layout;
}, tasks: readonly (UniqueTask & {
    readonly ifTaken: UniqueThen;
})[], options: OrderedCallOptions): Promise<readonly Placed[]>;
