import { type Aggregate, type AggregateKey, type FinishedRun } from './aggregate.ts';
export declare class MinuteAggregates {
    #private;
    completeSince: number;
    constructor({ sizeMax }?: {
        readonly sizeMax?: number;
    });
    addSubmitted(key: AggregateKey, at: number): void;
    addFinished(key: AggregateKey, run: FinishedRun): void;
    since(from: number): Generator<Readonly<Aggregate>>;
}
