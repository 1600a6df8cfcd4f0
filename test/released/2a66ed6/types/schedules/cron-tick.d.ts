import type { CronExpression } from './cron-expression.ts';
import type { OffsetAt } from './time-zone.ts';
export declare function nextCronTick(cron: CronExpression, offsetAt: OffsetAt, after: number): number | undefined;
export declare function toInstant(wall: number, offsetAt: OffsetAt): {
    readonly tick: number;
    readonly isExact: boolean;
};
