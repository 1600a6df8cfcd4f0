import { type Octets, Span } from './span.ts';
import { WireError } from './wire-error.ts';
export declare class Reader {
    #private;
    offset: number;
    reset(bytes: Buffer, start?: number, end?: number): this;
    get remaining(): number;
    int(): number;
    long(): number;
    byte(): number;
    bool(): boolean;
    buffer(): Buffer | null;
    span(): Span | null;
    octets(): Octets | null;
    string(): string;
    recurringString(): string;
    count(elementBytesMin: number): number;
    raw(length: number): Buffer;
    copyTo(target: Buffer, start: number): void;
    skip(expected: Uint8Array): boolean;
    malformed(what: string): WireError;
}
