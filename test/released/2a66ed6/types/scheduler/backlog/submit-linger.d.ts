export declare const LINGER_MS = 3;
export declare const LINGER_TASKS_MAX = 16;
export interface LingerCounts {
    readonly unread: number;
    readonly served: number;
    readonly finished: number;
}
export declare class SubmitLinger {
    #private;
    constructor(source: {
        readonly counts: LingerCounts;
    });
    assigned(now: number): void;
    findEnd(now: number): number | undefined;
}
