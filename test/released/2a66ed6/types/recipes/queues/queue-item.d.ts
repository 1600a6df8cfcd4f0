import type { LossReason } from '../contenders/contender.ts';
import { type RecipeEvents } from '../recipe/recipe-events.ts';
import { type WaitOptions } from '../recipe/waiting.ts';
export type QueueItemState = "held" | "lost" | "done" | "given_back";
export type QueueItemEvent = {
    readonly kind: "lost";
    readonly reason: LossReason;
    readonly cause?: unknown;
};
export type AckKind = "done" | "given_back";
export interface TakenItem {
    readonly path: string;
    readonly taken: string;
    readonly mark: Buffer;
    readonly data: Buffer;
    readonly priority: number;
    readonly attempts: number;
    readonly version: number;
    readonly fence: number;
}
export interface ItemOwner {
    check(): void;
    end(item: QueueItem, ackKind: AckKind): Promise<void>;
}
export declare class QueueItem {
    #private;
    readonly events: RecipeEvents<QueueItemEvent>;
    constructor(item: TakenItem, itemOwner: ItemOwner);
    get data(): Buffer;
    get path(): string;
    get priority(): number;
    get attempts(): number;
    get fence(): number;
    get state(): QueueItemState;
    get signal(): AbortSignal;
    done(options?: WaitOptions): Promise<void>;
    giveBack(): Promise<void>;
    lose(reason: LossReason, cause?: unknown): void;
    get identity(): TakenItem;
}
