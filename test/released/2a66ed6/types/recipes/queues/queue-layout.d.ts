export interface QueueLayout {
    readonly path: string;
    readonly entries: string;
    readonly taken: string;
    readonly delayed: string;
    readonly takers: string;
    readonly putters: string;
    readonly marks: string;
}
export declare function queueLayout(path: string): QueueLayout;
export declare const PRIORITY_DEFAULT = 100;
export declare const PRIORITY_MAX = 999;
export declare function entryPrefix(priority: number): string;
export declare function parsePriority(name: string): number | undefined;
export declare function delayedPrefix(dueMs: number, priority: number): string;
export declare function parseDelay(name: string): {
    readonly dueMs: number;
    readonly priority: number;
} | undefined;
