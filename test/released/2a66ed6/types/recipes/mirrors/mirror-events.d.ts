import type { Znode } from '../../client/index.ts';
export type MirrorState = "idle" | "listing" | "ready" | "stale" | "lost" | "stopped";
export type MirrorStateEvent = {
    readonly kind: "ready";
} | {
    readonly kind: "stale";
} | {
    readonly kind: "lost";
    readonly cause: unknown;
};
export type DataChoice = "kept" | "ignored";
export type Shown<D extends DataChoice> = D extends "kept" ? Znode : undefined;
export type MirrorEvent<D extends DataChoice = DataChoice> = {
    readonly kind: "created";
    readonly path: string;
    readonly znode: Shown<D>;
} | {
    readonly kind: "changed";
    readonly path: string;
    readonly znode: Shown<D>;
    readonly before: Shown<D>;
} | {
    readonly kind: "deleted";
    readonly path: string;
    readonly before: Shown<D>;
} | MirrorStateEvent;
export declare const MIRROR_EVENTS_WAITING_MAX = 65536;
