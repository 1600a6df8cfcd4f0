export declare function setTimeout(callback: () => void, ms: number): NodeJS.Timeout;
export declare function setInterval(callback: () => void, ms: number): NodeJS.Timeout;
export interface SleepOptions {
    readonly signal?: AbortSignal | undefined;
    readonly ref?: boolean;
}
export declare function sleep(ms: number, { signal, ref }?: SleepOptions): Promise<void>;
export declare function timeoutSignal(ms: number): AbortSignal;
