export declare function hash32(text: string, seed: number): number;
