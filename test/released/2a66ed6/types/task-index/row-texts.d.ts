import { type RowTest } from './row-selection.ts';
export declare class RowTexts {
    #private;
    constructor(bytesMax: number);
    get missingUntil(): number;
    has(row: number): boolean;
    add(row: number, text: string, time: number): void;
    at(row: number): string | undefined;
    remove(row: number): void;
    having(parts: readonly string[]): RowTest;
    renumber(kept: Uint32Array): void;
}
