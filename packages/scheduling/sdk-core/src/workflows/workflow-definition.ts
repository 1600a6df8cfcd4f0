import type * as format from '@reeve/workflows';
import type { NamedHandler } from '../handlers/handler.ts';
import type { Schema } from '../handlers/schema.ts';

/* Applications may read the fields of these types, so the forms that version 3 adds to a field are only in `WorkflowV3`. */

/** Decides whether a step or an item runs. Every comparison that is given must hold. */
export interface Condition extends Omit<format.Condition, 'not' | 'all' | 'any'> {
  /** The value to test, usually a reference. */
  readonly value: unknown;
}

/** One step of a workflow: a single task, or a fan-out with one task per item. */
export interface Step extends format.Step {
  readonly when?: Condition;
  readonly parallel?: number;
}

/** A step that waits for a fixed time, without occupying a worker. It has no result. */
export interface SleepStep extends format.SleepStep {
  readonly when?: Condition;
  readonly sleep: number | string;
}

/** A step that waits for a signal to the workflow's task. Its result is `{ name, payload }`. */
export interface SignalStep extends format.SignalStep {
  readonly when?: Condition;
  readonly timeout?: number | string;
}

/** A workflow in which every step has a task. `WorkflowV3` allows all steps, conditions and references. */
export interface Workflow extends format.Workflow {
  readonly steps: Readonly<Record<string, Step>>;
}

/** A workflow of any version as the SDK accepts it: the `handler` of a step may be a handler object, and the input may have a schema. */
export interface AnyDefinition extends format.Workflow {
  /** Types and validates the input of a run. The steps see its output as `{ $from: 'input' }`. */
  readonly input?: Schema<unknown, unknown>;
}

/** A workflow that may have sleep and signal steps, and an input schema. `WorkflowV3` allows all conditions and references. */
export interface WorkflowDefinition extends AnyDefinition {
  readonly steps: Readonly<Record<string, Step | SleepStep | SignalStep>>;
}

/** A workflow of version 3, with every kind of step, condition and reference. */
export interface WorkflowV3 extends AnyDefinition {
  readonly version: 3;
}

/** The input that a workflow accepts: the input type of its schema, or anything without one. */
export type WorkflowInput<Definition> = Definition extends { readonly input: Schema<infer Input, unknown> }
  ? Input
  : unknown;

/** A payload in which any part may be a reference. */
export type WithReferences<Value> = unknown extends Value
  ? Value
  : format.Reference | (Value extends object ? { readonly [Key in keyof Value]: WithReferences<Value[Key]> } : Value);

type CheckedStep<Given> = {
  readonly [Key in Exclude<keyof Given, keyof Step | keyof SleepStep | keyof SignalStep>]: never;
} & (Given extends {
  readonly task: { readonly handler: NamedHandler<infer Input, infer _Payload, infer _Result> };
}
  ? { readonly task: { readonly payload?: WithReferences<Input> } }
  : unknown);

/** Makes the compiler check the keys of each step, and its payload against its handler object. */
export interface CheckedSteps<Definition extends AnyDefinition> {
  readonly steps: { readonly [Name in keyof Definition['steps']]: CheckedStep<Definition['steps'][Name]> };
}
