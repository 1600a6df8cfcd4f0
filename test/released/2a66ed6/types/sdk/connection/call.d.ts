import { type RequestOptions } from '../../client/index.ts';
export interface CallOptions {
    readonly signal?: AbortSignal | undefined;
    readonly timeoutMs?: number | undefined;
}
export interface Obstacle {
    readonly what: string;
    readonly cause?: unknown;
}
export declare class Call {
    #private;
    constructor({ signal, timeoutMs }: CallOptions, closed: AbortSignal);
    get request(): RequestOptions;
    check(obstacle?: Obstacle): void;
    until<T>(promise: Promise<T>): Promise<T | undefined>;
    pause(ms: number): Promise<void>;
    dispose(): void;
}
