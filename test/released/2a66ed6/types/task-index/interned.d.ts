export declare class Interned<T> {
    #private;
    constructor(keyOf: (value: T) => string, other: T);
    get size(): number;
    get isFull(): boolean;
    numberOf(value: T): number;
    replace(number: number, value: T): void;
    at(number: number): T | undefined;
    fitting(fits: (value: T) => boolean): Uint8Array;
    keepOnly(used: Uint8Array): Uint16Array;
}
