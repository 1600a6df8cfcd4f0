import type { ReplayPosition } from '../records/task.ts';
export interface StreamSegment {
    readonly fence: number;
    readonly stream: string;
    readonly step?: string | undefined;
    readonly values: unknown[];
    readonly voids?: number;
}
export interface StreamCursor {
    readonly fence: number;
    readonly position: number;
}
export interface StreamPage {
    readonly page: number;
    readonly segments: StreamSegment[];
    readonly follows?: StreamCursor | undefined;
}
export interface StreamHead extends StreamPage {
    readonly submittedAt: number;
    readonly fence: number;
    readonly firstPage: number;
    readonly bytes: number;
    readonly owner?: string | undefined;
    readonly serial?: number | undefined;
    readonly stateBytes?: number | undefined;
    readonly replay?: (ReplayPosition & {
        readonly run: number;
        readonly hash: number;
    }) | undefined;
}
export declare const POSITIONS_PER_PAGE: number;
export declare function encodeStreamPage(page: StreamPage): Buffer;
export declare function decodeStreamPage<Page extends StreamPage>(data: Buffer | null): Page | undefined;
export declare function locateSegments(pages: readonly StreamPage[]): {
    segment: StreamSegment;
    start: number;
}[];
