import type { Resources, WorkerRecord } from '../records/task.ts';
export { toGivenResources } from './memory-unit.ts';
export declare const NEEDS_MAX = 8;
export declare const RESOURCES_MAX = 32;
export type ResourceAmounts = Readonly<Record<string, number | string>>;
export type DeviceIds = Readonly<Record<string, readonly (number | string)[]>>;
export type ResourceOffer = Pick<WorkerRecord, "resources" | "devices">;
export type Validated<T> = {
    readonly value: T;
} | {
    readonly problem: string;
};
export declare function parseResources(given: unknown, namesMax: number): Validated<Resources>;
export declare function parseGivenResources(given: unknown, namesMax: number): Validated<Resources>;
export declare function omitZeros(resources: Resources): Resources;
export declare function parseOffer(resources?: unknown, devices?: unknown): Validated<ResourceOffer>;
export declare function amountOf(resources: Resources | undefined, name: string): number;
export declare function formatResources(resources: Resources): string;
export declare class ResourceBudget {
    #private;
    constructor(offer: ResourceOffer, held?: readonly Resources[]);
    fits(needs: Resources): boolean;
    findLacking(needs: Resources): readonly string[];
    take(needs: Resources): void;
    without(released: readonly Resources[]): ResourceBudget;
    used(name: string): number;
    free(name: string): number;
    countFitting(needs: Resources): number;
}
