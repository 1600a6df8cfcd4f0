import type { Duration, JournalEntry, WakeConditions } from '../../sdk/index.ts';
import type { HandlerRun, RunHandlerOptions } from './run-handler-types.ts';
export interface ScriptedSignal {
    readonly name: string;
    readonly payload?: unknown;
    readonly after?: Duration | undefined;
}
export interface CrashTestOptions<Result = unknown> {
    readonly setup?: (() => unknown) | undefined;
    readonly verify?: ((run: DurableRun<Result>) => unknown) | undefined;
}
export interface RunDurableOptions<Result = unknown> extends Omit<RunHandlerOptions, "saved"> {
    readonly signals?: readonly ScriptedSignal[] | undefined;
    readonly cancelAfter?: Duration | undefined;
    readonly stopAfter?: Duration | undefined;
    readonly steps?: readonly JournalEntry[] | undefined;
    readonly crashTest?: boolean | CrashTestOptions<Result> | undefined;
}
export interface DurableRun<Result = unknown> extends Omit<HandlerRun<Result>, "outcome" | "saved"> {
    readonly outcome: HandlerRun["outcome"] | "suspended";
    readonly steps: readonly JournalEntry[];
    readonly elapsedMs: number;
    readonly waitingFor?: WakeConditions;
    readonly crashes?: number;
}
