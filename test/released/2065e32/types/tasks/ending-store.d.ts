import { CodedError } from '../base/index.ts';
import type { Coordination, RequestOptions, TransactionPart } from '../client/index.ts';
import { type Refusal } from './batch.ts';
import { type Layout } from './layout.ts';
import type { Ending } from './retry.ts';
import type { TaskId } from './task.ts';
export interface OwnedEnding {
    readonly ending: Ending;
    readonly workerId: string;
}
export interface EndingBatch {
    readonly layout: Layout;
    readonly endings: readonly OwnedEnding[];
    readonly prefix?: readonly TransactionPart[];
}
type Refusals = readonly (Refusal | undefined)[];
export interface EndingFacts {
    readonly code: "ending_refused";
    readonly taskId: TaskId;
    readonly reason: string;
}
export declare class EndingError extends CodedError<EndingFacts> {
    constructor(facts: EndingFacts, layout: Layout);
}
export declare function writeEndings(client: Coordination, batch: EndingBatch, options?: RequestOptions): Promise<Refusals>;
export declare function provesGone({ kind }: Ending, { part, code }: Refusal): boolean;
export {};
