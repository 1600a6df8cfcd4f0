import type { Schedule, ScheduleStore, StoredSchedule } from '../schedules/index.ts';
import type { Layout } from '../tasks/index.ts';
import type { CallOptions } from './call.ts';
import { type ScheduleRequest } from './schedule-request.ts';
export type PutResult = "created" | "changed" | "unchanged";
export interface ApplyReport {
    readonly name: string;
    readonly result: PutResult | "deleted" | "left";
    readonly next: readonly number[];
}
export interface ApplyOptions extends CallOptions {
    readonly source?: string | undefined;
    readonly conflicts?: "refuse" | undefined;
    readonly prune?: "others" | undefined;
    readonly mode?: "dry" | undefined;
}
type Library = typeof import('../schedules/index.ts');
export interface Writing {
    readonly store: ScheduleStore;
    readonly library: Library;
    readonly layout: Layout;
}
export declare function checkSchedules(requests: Readonly<Record<string, ScheduleRequest>>): Promise<void>;
export declare function schedulesOf(requests: Readonly<Record<string, ScheduleRequest>>): Promise<readonly Schedule[]>;
export declare function putOver({ store, library, layout }: Writing, schedule: Schedule, { before, mode }: {
    readonly before: StoredSchedule | undefined;
    readonly mode?: "dry" | undefined;
}): Promise<PutResult>;
export declare function applyAll(writing: Writing, wanted: readonly Schedule[], { source, conflicts, prune, mode }: ApplyOptions): Promise<readonly ApplyReport[]>;
export {};
