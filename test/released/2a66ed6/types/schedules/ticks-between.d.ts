import { type CronExpression } from './cron-expression.ts';
export interface TicksRequest {
    readonly cron: string | readonly string[];
    readonly timeZone?: string;
    readonly from: Date | number | string;
    readonly until: Date | number | string;
    readonly countMax?: number;
}
export declare function ticksBetween({ cron, timeZone: zone, from, until, countMax, }: TicksRequest): Date[];
export declare function nextOfAny(expressions: readonly CronExpression[], next: (expression: CronExpression) => number | undefined): number | undefined;
