import type { Coordination, RequestOptions, SessionState } from '../client/index.ts';
import { Call, type CallOptions } from './call.ts';
export interface LinkOptions {
    readonly client?: Coordination;
    readonly open: () => Promise<Coordination>;
    readonly connect: string;
    readonly root?: string;
    readonly timeoutMs: number;
}
export declare class Link {
    #private;
    constructor(options: LinkOptions);
    open(): Promise<void>;
    run<T>(work: (client: Coordination, options: RequestOptions, call: Call) => Promise<T>, options?: CallOptions): Promise<T>;
    call(options: CallOptions): Call;
    repeat<T>(call: Call, work: (client: Coordination) => Promise<T>): Promise<T>;
    close(): Promise<void>;
}
export declare function isLive(state: SessionState): boolean;
