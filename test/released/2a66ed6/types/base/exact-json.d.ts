export type JsonReading = {
    readonly value: unknown;
} | {
    readonly problem: string;
    readonly kind: "syntax" | "changed" | "nested";
};
export declare function readJson(text: string): JsonReading;
export declare function changedNumber(json: string): string | undefined;
