export declare const BACKLOGS = "backlogs";
export type Backlogs = ReadonlyMap<string, number>;
export declare function parseBacklogs(settings: unknown): Backlogs;
export declare function isBacklogMax(value: unknown): value is number;
export declare function isLimitReached(used: number, { max, wasReached }: {
    max: number;
    wasReached: boolean;
}): boolean;
export declare function encodeFullQueues(full: Backlogs): Buffer;
export declare function decodeFullQueues(data: Buffer): Backlogs;
