import { CodedError } from '../base/index.ts';
import { type ErrorName } from '../wire/index.ts';
export type Outcome = "failed" | "unknown";
declare const OWN_MESSAGES: {
    readonly deadline_exceeded: "no answer came before the deadline";
    readonly aborted: "the caller gave up";
    readonly client_closed: "the client is closed";
    readonly too_many_requests: "too many requests wait already: make fewer at a time, or raise waitingMax";
    readonly invalid_argument: "an argument is not legal";
    readonly engine_unsupported: "this engine does not offer the operation";
    readonly unreachable: "no server answered in time";
    readonly watch_overflow: "the reader of the events fell too far behind: read the znodes again and watch anew";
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
