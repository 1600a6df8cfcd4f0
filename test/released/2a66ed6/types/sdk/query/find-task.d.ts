import { type TaskId } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReeveSession } from '../connection/session-access.ts';
export interface FindQuery {
    readonly unique: string;
    readonly handler?: string | {
        readonly name: string;
    } | undefined;
    readonly workflow?: string | undefined;
    readonly scope?: "all" | "commands" | undefined;
}
export declare function findTask({ connection, layout }: ReeveSession, query: FindQuery, options?: CallOptions): Promise<TaskId | undefined>;
