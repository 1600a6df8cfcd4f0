export declare function nearest(word: string, words: readonly string[]): string | undefined;
