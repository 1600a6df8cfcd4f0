export interface CronExpression {
    readonly text: string;
    readonly everyHour: boolean;
    readonly warning?: string;
    readonly after: (wall: number) => number | undefined;
}
export declare function parseCron(source: string): CronExpression;
