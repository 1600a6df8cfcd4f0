import { ReeveError } from '../reeve-error.ts';
export declare function invalid(message: string, advice?: string): ReeveError;
export declare function within(value: number, bounds: {
    readonly name: string;
    readonly min: number;
    readonly max: number;
}): number;
