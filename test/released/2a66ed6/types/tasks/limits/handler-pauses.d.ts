import type { QueuePause } from '../settings/live-settings.ts';
export declare const HANDLER_PAUSES = "handler-pauses";
export declare const PAUSABLE_BYTES_MAX = 372;
export declare function toPauseKey(handler: string): string;
export declare function parseHandlerPauses(settings: Readonly<Record<string, QueuePause>>): ReadonlyMap<string, QueuePause>;
