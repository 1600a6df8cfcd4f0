import type { Reference, SignalStep, SleepStep, Step, Workflow } from '../../workflows/index.ts';
import type { NamedHandler } from '../handlers/handler.ts';
import type { Schema } from '../handlers/schema.ts';
export interface WorkflowDefinition extends Workflow {
    readonly input?: Schema<unknown, unknown>;
}
export type WorkflowInput<Definition> = Definition extends {
    readonly input: Schema<infer Input, unknown>;
} ? Input : unknown;
export type WithReferences<Value> = unknown extends Value ? Value : Reference | (Value extends object ? {
    readonly [Key in keyof Value]: WithReferences<Value[Key]>;
} : Value);
type CheckedStep<Given> = {
    readonly [Key in Exclude<keyof Given, keyof Step | keyof SleepStep | keyof SignalStep>]: never;
} & (Given extends {
    readonly task: {
        readonly handler: NamedHandler<infer Input, infer _Payload, infer _Result>;
    };
} ? {
    readonly task: {
        readonly payload?: WithReferences<Input>;
    };
} : unknown);
export interface CheckedSteps<Definition extends WorkflowDefinition> {
    readonly steps: {
        readonly [Name in keyof Definition["steps"]]: CheckedStep<Definition["steps"][Name]>;
    };
}
export {};
