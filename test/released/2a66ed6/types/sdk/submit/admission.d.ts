import { type Layout, type NewTask } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
export interface Applicant extends NewTask {
    readonly ignoresQuota?: boolean | undefined;
}
export declare class Admission {
    #private;
    constructor(connection: ReconnectingClient, layout: Layout);
    check(tasks: readonly Applicant[], options: CallOptions): Promise<void> | undefined;
}
