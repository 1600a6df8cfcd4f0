import type { Coordination, RequestOptions } from '../../client/index.ts';
import { type Layout, type TaskId } from '../../tasks/index.ts';
export interface Bucket {
    readonly name: string;
    readonly asked: readonly TaskId[];
    readonly finished: ReadonlySet<TaskId>;
}
export type Running = ReadonlyMap<TaskId, string>;
export interface ScanOptions {
    readonly layout: Layout;
    readonly request: RequestOptions;
}
export declare function scanBuckets(client: Coordination, { layout, request }: ScanOptions, names?: readonly string[]): AsyncGenerator<Bucket>;
export declare function scanAssignments(client: Coordination, { layout, request }: ScanOptions): Promise<Running>;
export declare function listFolders(client: Coordination, paths: readonly string[], request: RequestOptions): Promise<readonly (readonly TaskId[])[]>;
