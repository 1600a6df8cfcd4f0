import type { Reference, SignalStep, SleepStep, Step, Workflow } from '@reeve/workflows';
import type { NamedHandler } from '../handlers/handler.ts';
import type { Schema } from '../handlers/schema.ts';

/** A workflow as the SDK accepts it: the `handler` of a step may be a handler object, a step may be a sleep or a signal wait,
 * and the input may have a schema. */
export interface WorkflowDefinition extends Workflow {
  /** Types and validates the input of a run. The steps see its output as `{ $from: 'input' }`. */
  readonly input?: Schema<unknown, unknown>;
}

/** The input that a workflow accepts: the input type of its schema, or anything without one. */
export type WorkflowInput<Definition> = Definition extends { readonly input: Schema<infer Input, unknown> }
  ? Input
  : unknown;

/** A payload in which any part may be a reference. */
export type WithReferences<Value> = unknown extends Value
  ? Value
  : Reference | (Value extends object ? { readonly [Key in keyof Value]: WithReferences<Value[Key]> } : Value);

type CheckedStep<Given> = {
  readonly [Key in Exclude<keyof Given, keyof Step | keyof SleepStep | keyof SignalStep>]: never;
} & (Given extends {
  readonly task: { readonly handler: NamedHandler<infer Input, infer _Payload, infer _Result> };
}
  ? { readonly task: { readonly payload?: WithReferences<Input> } }
  : unknown);

/** Makes the compiler check the keys of each step, and its payload against its handler object. */
export interface CheckedSteps<Definition extends WorkflowDefinition> {
  readonly steps: { readonly [Name in keyof Definition['steps']]: CheckedStep<Definition['steps'][Name]> };
}
