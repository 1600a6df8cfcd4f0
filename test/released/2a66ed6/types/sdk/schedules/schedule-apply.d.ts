import type { Schedule, StoredSchedule } from '../../schedules/index.ts';
import type { ScheduleStore } from '../../task-store/schedules/schedule-store.ts';
import type { Layout } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import { type AnyScheduleRequest } from './schedule-request.ts';
import { type Library } from './schedule-writes.ts';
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
export interface WriteContext {
    readonly store: ScheduleStore;
    readonly library: Library;
    readonly layout: Layout;
}
export declare function checkSchedules(requests: Readonly<Record<string, AnyScheduleRequest>>): Promise<void>;
export declare function buildSchedules(requests: Readonly<Record<string, AnyScheduleRequest>>): Promise<readonly Schedule[]>;
export declare function putSchedule({ store, library, layout }: WriteContext, schedule: Schedule, { before, mode }: {
    readonly before: StoredSchedule | undefined;
    readonly mode?: "dry" | undefined;
}): Promise<PutResult>;
export declare function applyAll(context: WriteContext, wanted: readonly Schedule[], { source, conflicts, prune, mode }: ApplyOptions): Promise<readonly ApplyReport[]>;
