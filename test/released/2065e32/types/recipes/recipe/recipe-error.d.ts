import { CodedError } from '../../base/index.ts';
declare const SENTENCES: {
    readonly session_over: "the session is over: open another client and begin anew";
    readonly stopped: "stopped by its owner";
    readonly name_taken: "another session holds this name and keeps it alive: choose another name, or end its owner";
    readonly aborted: "the caller gave up waiting";
    readonly deadline_exceeded: "not in time";
    readonly lost: "lost before it was given back: somebody else may have it by now";
    readonly in_doubt: "the session ended before the answer came: it may have been written, once, or not at all";
    readonly unreadable: "the znode holds something else than this recipe writes: choose another path, or mend the data";
    readonly out_of_range: "the result would be beyond what a number holds exactly: choose smaller ones";
    readonly full: "there is no room: wait until something was taken out, or raise the limit";
    readonly too_large: "the data is longer than one znode may hold: put it elsewhere and pass on where it is";
    readonly events_overflow: "the reader of the events fell too far behind: look at the state and begin to read anew";
};
export interface RecipeFacts {
    readonly code: keyof typeof SENTENCES;
    readonly path: string;
}
export declare class RecipeError extends CodedError<RecipeFacts> {
}
export declare function recipeError(code: RecipeFacts["code"], path: string): RecipeError;
export {};
