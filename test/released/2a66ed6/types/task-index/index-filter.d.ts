import type { Phase } from './phases.ts';
import type { IndexedState } from './task-row.ts';
export declare const ANY_SIGNAL = "*";
export interface IndexFilter {
    readonly state?: readonly IndexedState[] | undefined;
    readonly phase?: {
        readonly among: readonly Phase[];
        readonly at: number;
    } | undefined;
    readonly queue?: readonly string[] | undefined;
    readonly handler?: readonly string[] | undefined;
    readonly command?: readonly string[] | undefined;
    readonly schedule?: readonly string[] | undefined;
    readonly parent?: readonly string[] | undefined;
    readonly retryOf?: readonly string[] | undefined;
    readonly cause?: readonly string[] | undefined;
    readonly key?: readonly string[] | undefined;
    readonly fairnessKey?: readonly string[] | undefined;
    readonly awaitingSignal?: readonly string[] | undefined;
    readonly worker?: readonly string[] | undefined;
    readonly host?: readonly string[] | undefined;
    readonly release?: readonly string[] | undefined;
    readonly tag?: Readonly<Record<string, readonly string[]>> | undefined;
    readonly text?: readonly string[] | undefined;
    readonly repeat?: "repeatable" | "once" | undefined;
    readonly since?: number | undefined;
    readonly until?: number | undefined;
    readonly finishedSince?: number | undefined;
    readonly finishedUntil?: number | undefined;
}
