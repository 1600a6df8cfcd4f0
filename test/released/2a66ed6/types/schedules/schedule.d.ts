import type { TaskId, TaskSpec } from '../tasks/index.ts';
export type ScheduledTask = Omit<TaskSpec, "submittedAt" | "notBefore" | "schedule">;
export interface ScheduleRule {
    readonly cron: readonly string[];
    readonly everyMs: number;
    readonly phaseMs: number;
    readonly timeZone: string;
    readonly spreadMs: number;
    readonly from?: number;
    readonly except?: readonly string[];
}
export interface Schedule extends ScheduleRule {
    readonly name: string;
    readonly until?: number;
    readonly times?: number;
    readonly overlap: "skip" | "wait" | "replace" | "allow";
    readonly missed: "latest" | "all";
    readonly lateMs?: number;
    readonly pauseAfterFailures?: number;
    readonly paused?: Pause;
    readonly afterPause?: "missed";
    readonly source?: string;
    readonly task: ScheduledTask;
}
export interface Pause {
    readonly since: number;
    readonly reason?: string;
}
export interface TickCounts {
    readonly submitted: number;
    readonly missed: number;
    readonly overlap: number;
    readonly tooLate: number;
    readonly paused: number;
}
export interface TickOutcome {
    readonly at: number;
    readonly taskId?: TaskId;
    readonly skipped?: "overlap" | "too_late" | "paused";
    readonly because?: TaskId;
    readonly missed: number;
}
export interface TickRecord {
    readonly czxid: number;
    readonly rule: string;
    readonly cursor: number;
    readonly next?: number;
    readonly unfinished: readonly TaskId[];
    readonly recent: readonly TickOutcome[];
    readonly counts: TickCounts;
    readonly pausedAt?: number;
    readonly merged?: number;
    readonly failures?: number;
}
