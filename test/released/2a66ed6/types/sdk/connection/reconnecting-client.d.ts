import type { ClientTls, Coordination, RequestOptions, SessionState } from '../../client/index.ts';
import { type GuardedOptions } from '../../task-store/index.ts';
import { Call, type CallOptions, type Obstacle } from './call.ts';
export interface ReconnectingClientOptions {
    readonly client?: Coordination;
    readonly open: () => Promise<Coordination>;
    readonly connect: string;
    readonly root?: string;
    readonly tls?: ClientTls | undefined;
    readonly timeoutMs: number;
}
export declare class ReconnectingClient {
    #private;
    constructor(options: ReconnectingClientOptions);
    get timeoutMs(): number;
    get tls(): ClientTls | undefined;
    get outage(): Obstacle | undefined;
    open(): Promise<void>;
    run<T>(work: (client: Coordination, options: RequestOptions, call: Call) => Promise<T>, options?: CallOptions): Promise<T>;
    runGuarded<T>(work: (client: Coordination, options: GuardedOptions) => Promise<T>, options?: CallOptions): Promise<T>;
    call(options: CallOptions): Call;
    repeat<T>(call: Call, work: (client: Coordination) => Promise<T>): Promise<T>;
    close(): Promise<void>;
}
export declare function isLive(state: SessionState): boolean;
