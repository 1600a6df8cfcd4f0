export interface Indexed {
    heapIndex: number;
}
export declare class IndexedHeap<T extends Indexed> {
    #private;
    constructor(before: (a: T, b: T) => boolean);
    peek(): T | undefined;
    push(item: T): void;
    remove(item: T): void;
    reorder(item: T): void;
}
