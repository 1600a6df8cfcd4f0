export type OffsetAt = (instant: number) => number;
export declare function timeZone(name: string): OffsetAt;
export declare function zoneName(text: string): string;
