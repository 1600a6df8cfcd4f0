export interface Retried {
    readonly at: number;
    readonly by?: string;
    readonly freshRun?: number;
    readonly finishedZxid?: number;
    readonly failedInRun?: number;
    readonly resumedBy?: {
        readonly taskId: string;
        readonly redriven: number;
    };
}
export declare function decodeRetried(data: Uint8Array | null): Retried | undefined;
export declare function withRetried(data: Buffer | null, retried: Retried | undefined): Buffer | null;
