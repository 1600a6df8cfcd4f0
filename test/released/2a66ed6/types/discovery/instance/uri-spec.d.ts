import type { ServiceInstance } from './service-instance.ts';
export interface UriPart {
    readonly value: string;
    readonly variable: boolean;
}
export declare function parseUriSpec(text: string): readonly UriPart[];
export declare function formatUriSpec(parts: readonly UriPart[]): string;
export declare function uriOf(instance: ServiceInstance): string;
