import type { Layout } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { type RateLimit, type SetRateLimit } from './rate-settings.ts';
export type RateSubject = {
    readonly queue: string;
} | {
    readonly handler: string;
} | {
    readonly key: string;
};
export interface RateOptions extends CallOptions {
    readonly by?: string | undefined;
}
export interface SetRateOptions extends RateOptions {
    readonly burst?: number | undefined;
}
export declare class Rates {
    #private;
    constructor(connection: ReconnectingClient, layout: Layout);
    set(subject: RateSubject, rate: string, options?: SetRateOptions): Promise<SetRateLimit>;
    list(options?: CallOptions): Promise<readonly RateLimit[]>;
    remove(subject: RateSubject, options?: RateOptions): Promise<boolean>;
}
