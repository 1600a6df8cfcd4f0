export declare class Heap<T> {
    #private;
    constructor(before: (a: T, b: T) => boolean);
    get size(): number;
    items(): Iterable<T>;
    peek(): T | undefined;
    push(item: T): void;
    pop(): T | undefined;
}
