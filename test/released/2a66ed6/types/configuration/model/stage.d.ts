export interface Stage {
    readonly share?: number;
    readonly labels?: Readonly<Record<string, string>>;
}
export interface FollowerIdentity {
    readonly id: string;
    readonly labels: Readonly<Record<string, string>>;
}
export declare function reaches(stage: Stage, { id, labels }: FollowerIdentity): boolean;
export declare function checkStage(stage: Stage): Stage;
