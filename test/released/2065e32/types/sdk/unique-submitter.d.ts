import { type Layout, type TaskId, type UniqueTask } from '../tasks/index.ts';
import type { CallOptions } from './call.ts';
import type { Link } from './link.ts';
export interface Placed {
    readonly taskId: TaskId;
    readonly how: "submitted" | "found" | "joined";
}
export declare function submitUnique({ link, layout }: {
    readonly link: Link;
    readonly layout: Layout;
}, tasks: readonly UniqueTask[], options: CallOptions): Promise<readonly Placed[]>;
