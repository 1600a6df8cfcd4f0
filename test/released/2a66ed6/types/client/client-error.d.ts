import { CodedError } from '../base/index.ts';
import { type ErrorName } from '../wire/index.ts';
export type Outcome = "failed" | "unknown";
declare const OWN_MESSAGES: {
    readonly deadline_exceeded: "the request timed out";
    readonly aborted: "the request was aborted";
    readonly client_closed: "the client is closed";
    readonly too_many_requests: "the request queue is full; reduce concurrency or increase waitingMax";
    readonly invalid_argument: "invalid argument";
    readonly engine_unsupported: "the server does not support this operation";
    readonly unreachable: "no server responded in time";
    readonly watch_overflow: "watch events were dropped because the consumer is too slow; create a new watch and read the znodes again";
};
export type ClientErrorCode = Exclude<ErrorName, "ok"> | keyof typeof OWN_MESSAGES;
export interface ClientFacts {
    readonly code: ClientErrorCode;
    readonly outcome: Outcome;
    readonly op?: string;
    readonly path?: string;
    readonly reason?: string;
    readonly failedPart?: number;
}
export declare class ClientError extends CodedError<ClientFacts> {
}
export declare function clientError(facts: ClientFacts, detail?: string): ClientError;
export {};
