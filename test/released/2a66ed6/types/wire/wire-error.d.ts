import { CodedError } from '../base/index.ts';
export type WireFacts = {
    readonly code: "frame_truncated";
    readonly offset: number;
    readonly needed: number;
} | {
    readonly code: "frame_too_large";
    readonly length: number;
    readonly limit: number;
} | {
    readonly code: "frame_malformed";
    readonly offset: number;
    readonly what: string;
};
export declare class WireError extends CodedError<WireFacts> {
    constructor(facts: WireFacts);
}
