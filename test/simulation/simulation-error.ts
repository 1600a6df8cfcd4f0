import { CodedError } from '@reeve/base';

type Code =
  | 'plan_invalid'
  | 'usage'
  | 'outside_process'
  | 'real_io'
  | 'simulator_failed'
  | 'handler_failed'
  | 'not_selected'
  | 'retry_refused';

/** An error of the simulator itself, as opposed to a violation that it found. */
export class SimulationError extends CodedError<{ readonly code: Code }> {
  constructor(code: Code, message: string) {
    super({ code }, message);
  }
}
