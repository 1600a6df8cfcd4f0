export interface ElectionCandidate {
    readonly masterId: string;
    readonly rank?: number;
    readonly since: number;
}
export interface ElectionView {
    readonly line: readonly ElectionCandidate[];
    readonly own: number;
    readonly namespace: string;
    readonly equals: "spread" | "by arrival";
    readonly now: number;
    readonly settledMs: number;
}
export type ElectionStep = {
    readonly kind: "step back";
} | {
    readonly kind: "stay";
    readonly again?: number;
};
export declare function nextElectionStep(view: ElectionView): ElectionStep;
