import { type Clock } from '../../base/index.ts';
import { type Coordination } from '../../client/index.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
import { type OwnZnodeOptions } from './own-znode.ts';
export type PlaceState = "idle" | "waiting" | "granted" | "lost" | "left";
export type LossReason = "session_over" | "session_suspended" | "removed" | "refused";
export type PlaceEvent = {
    readonly kind: "granted";
} | {
    readonly kind: "written";
    readonly data: Buffer;
} | PlaceLoss;
export interface PlaceLoss {
    readonly kind: "lost";
    readonly reason: LossReason;
    readonly cause?: unknown;
}
export interface SafetyOptions {
    readonly safetyMs?: number | undefined;
    readonly clock?: Clock | undefined;
}
export interface PlaceOptions extends OwnZnodeOptions, SafetyOptions {
    readonly fence?: number | undefined;
    readonly follows?: "one" | "line";
    readonly ahead: (line: readonly string[], own: number) => string | undefined;
}
export declare class Place {
    #private;
    readonly events: RecipeEvents<PlaceEvent>;
    constructor(client: Coordination, options: PlaceOptions);
    get state(): PlaceState;
    get path(): string | undefined;
    get czxid(): number;
    get fence(): number;
    get loss(): PlaceLoss | undefined;
    get written(): Buffer | undefined;
    enter(signal?: AbortSignal): Promise<void>;
    turn(signal?: AbortSignal): Promise<void>;
    take({ signal, timeoutMs }: WaitOptions): Promise<void>;
    look(): void;
    leave(): Promise<void>;
}
