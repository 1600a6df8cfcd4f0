import { CodedError } from '../base/index.ts';
import type { Coordination, RequestOptions, TransactionPart } from '../client/index.ts';
import { type Completion, type Layout, type Refusal, type TaskId } from '../tasks/index.ts';
export interface OwnedCompletion {
    readonly completion: Completion;
    readonly workerId: string;
}
export interface CompletionWrite {
    readonly layout: Layout;
    readonly completions: readonly OwnedCompletion[];
    readonly prefix?: readonly TransactionPart[];
    readonly successMark?: TransactionPart | undefined;
}
type Refusals = readonly (Refusal | undefined)[];
export interface CompletionFacts {
    readonly code: "ending_refused";
    readonly taskId: TaskId;
    readonly reason: string;
}
export declare class CompletionError extends CodedError<CompletionFacts> {
    constructor(facts: CompletionFacts, layout: Layout);
}
export declare function writeCompletions(client: Coordination, batch: CompletionWrite, options?: RequestOptions): Promise<Refusals>;
export declare function provesGone({ kind }: Completion, { part, code }: Refusal): boolean;
export {};
