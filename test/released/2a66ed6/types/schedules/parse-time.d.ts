import type { OffsetAt } from './time-zone.ts';
export declare function parseTime(moment: Date | number | string, offsetAt: OffsetAt): number;
