import type { RecordError } from './codec.ts';
export type RecordResult<T> = {
    readonly kind: "found";
    readonly value: T;
    readonly czxid: number;
    readonly ctime: number;
    readonly version: number;
    readonly isDue?: boolean;
} | {
    readonly kind: "missing";
} | {
    readonly kind: "unreadable";
    readonly error: RecordError;
};
export declare function findValue<T>(found: RecordResult<T> | undefined): T | undefined;
export interface Refusal {
    readonly code: string;
    readonly part: number;
}
