import type { Random } from './ports.ts';
export interface Backoff {
    readonly baseMs: number;
    readonly factor: number;
    readonly ceilingMs: number;
    readonly jitter: number;
}
export declare function backoffMs(backoff: Backoff, failures: number, random: Random): number;
