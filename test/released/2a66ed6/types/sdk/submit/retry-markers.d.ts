import type { Layout, NewTask, TaskId } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { Placed } from './unique-submitter.ts';
export interface MarkedTask extends NewTask {
    readonly replaces?: readonly TaskId[] | undefined;
}
export declare function needsRetryMarker({ spec, replaces }: MarkedTask): boolean;
export declare class RetryMarkers {
    #private;
    constructor(connection: ReconnectingClient, layout: Layout);
    record(tasks: readonly MarkedTask[], placed: readonly Placed[], options: CallOptions): Promise<void>;
}
