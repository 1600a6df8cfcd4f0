import type { OffsetAt } from './time-zone.ts';
export declare function momentOf(moment: Date | number | string, offsetAt: OffsetAt): number;
