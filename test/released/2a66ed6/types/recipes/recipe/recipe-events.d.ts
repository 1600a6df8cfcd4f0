export interface HubOptions {
    readonly waitingMax?: number;
}
export interface RecipeEvents<E> extends AsyncIterable<E> {
    subscribe(listener: (event: E) => void): () => void;
}
export declare class EventHub<E> implements RecipeEvents<E> {
    #private;
    constructor(path: string, { waitingMax }?: HubOptions);
    subscribe(listener: (event: E) => void): () => void;
    emit(event: E): void;
    tell(event: E): void;
    end(): void;
    [Symbol.asyncIterator](): AsyncIterator<E, undefined>;
}
