import type { Layout, Tags, TaskId } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
export interface InheritedOptions {
    readonly tags?: Tags | undefined;
    readonly fairnessKey?: string | undefined;
}
export declare class ParentOptions {
    #private;
    constructor(connection: ReconnectingClient, layout: Layout);
    of(parent: TaskId, options: CallOptions): Promise<InheritedOptions>;
}
