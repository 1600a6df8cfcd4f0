import type { Span } from './span.ts';
export declare class Writer {
    #private;
    constructor(capacity?: number);
    get length(): number;
    int(value: number): void;
    long(value: number): void;
    byte(value: number): void;
    bool(value: boolean): void;
    buffer(value: Uint8Array | null): void;
    span(value: Span): void;
    string(value: string): void;
    raw(value: Uint8Array): void;
    copy(source: Buffer, start: number, end: number): void;
    copyWords(source: DataView, start: number, end: number): void;
    beginFrame(): number;
    endFrame(start: number): void;
    rewind(position: number): void;
    take(): Buffer;
    view(): Buffer;
    viewFrom(position: number): Buffer;
    get capacity(): number;
    clear(): void;
}
