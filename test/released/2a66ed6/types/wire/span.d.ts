export type Octets = string;
export declare class Span {
    readonly store: ArrayBufferLike;
    readonly start: number;
    readonly length: number;
    constructor(store: ArrayBufferLike, start: number, length: number);
    static of({ buffer, byteOffset, length }: Uint8Array): Span;
    copyTo(target: Uint8Array, at: number): void;
    view(): Buffer;
    octets(): Octets;
}
