import { type Clock } from '../../base/index.ts';
import { type Coordination } from '../../client/index.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
import { type ProtectedZnodeOptions } from './protected-znode.ts';
export type ContenderState = "idle" | "waiting" | "granted" | "lost" | "left";
export type LossReason = "session_over" | "session_suspended" | "removed" | "refused";
export type ContenderEvent = {
    readonly kind: "granted";
} | {
    readonly kind: "written";
    readonly data: Buffer;
} | ContenderLoss;
export interface ContenderLoss {
    readonly kind: "lost";
    readonly reason: LossReason;
    readonly cause?: unknown;
}
export interface SafetyOptions {
    readonly safetyMs?: number | undefined;
    readonly clock?: Clock | undefined;
}
export interface ContenderOptions extends ProtectedZnodeOptions, SafetyOptions {
    readonly fence?: number | undefined;
    readonly follows?: "one" | "line";
    readonly ahead: (contenders: readonly string[], own: number) => string | undefined;
}
export declare class Contender {
    #private;
    readonly events: RecipeEvents<ContenderEvent>;
    constructor(client: Coordination, options: ContenderOptions);
    get state(): ContenderState;
    get path(): string | undefined;
    get czxid(): number;
    get fence(): number;
    get loss(): ContenderLoss | undefined;
    get written(): Buffer | undefined;
    enter(signal?: AbortSignal): Promise<void>;
    turn(signal?: AbortSignal): Promise<void>;
    take({ signal, timeoutMs }: WaitOptions): Promise<void>;
    look(): void;
    recheck(): void;
    leave(): Promise<void>;
}
