export interface StandingMaster {
    readonly masterId: string;
    readonly rank?: number;
    readonly since: number;
}
export interface LineView {
    readonly line: readonly StandingMaster[];
    readonly own: number;
    readonly namespace: string;
    readonly equals: "spread" | "by arrival";
    readonly now: number;
    readonly settledMs: number;
}
export type LineStep = {
    readonly kind: "step back";
} | {
    readonly kind: "stay";
    readonly again?: number;
};
export declare function stepInLine(view: LineView): LineStep;
