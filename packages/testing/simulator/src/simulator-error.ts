import { CodedError } from '@reeve/base';

type SimulatorFacts =
  { readonly code: 'plan_invalid'; readonly line: number } | { readonly code: 'never_came'; readonly what: string };

/** An invalid request to the simulator, as opposed to a violation that it found. */
export class SimulatorError extends CodedError<SimulatorFacts> {}
