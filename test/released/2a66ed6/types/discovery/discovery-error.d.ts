import { CodedError } from '../base/index.ts';
export interface DiscoveryFacts {
    readonly code: "invalid_instance" | "no_instance" | "probe_failed";
    readonly service?: string;
}
export declare class DiscoveryError extends CodedError<DiscoveryFacts> {
}
export declare function invalidInstance(detail: string): DiscoveryError;
export declare function probeFailed(reason: string, options?: ErrorOptions): DiscoveryError;
