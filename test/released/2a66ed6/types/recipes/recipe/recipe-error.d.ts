import { CodedError } from '../../base/index.ts';
declare const MESSAGES: {
    readonly session_over: "the session has ended; create a new client and start again";
    readonly stopped: "stop() was called";
    readonly name_taken: "the name is in use by another live session; choose another name or stop its owner";
    readonly aborted: "the wait was aborted";
    readonly deadline_exceeded: "timed out";
    readonly lost: "ownership was lost; another client may hold it now";
    readonly in_doubt: "the session ended before the server responded; the write was applied either once or not at all";
    readonly unreadable: "the znode's data is not in the format of this recipe; use another path or fix the data";
    readonly out_of_range: "the result would exceed the safe integer range (\u00B12^53)";
    readonly full: "the queue is full; retry later or increase its limit";
    readonly too_large: "the data is too large for a znode; store it elsewhere and pass a reference";
    readonly events_overflow: "events were dropped because the consumer is too slow; read the current state and iterate again";
};
export interface RecipeFacts {
    readonly code: keyof typeof MESSAGES;
    readonly path: string;
}
export declare class RecipeError extends CodedError<RecipeFacts> {
}
export declare function recipeError(code: RecipeFacts["code"], path: string): RecipeError;
export {};
