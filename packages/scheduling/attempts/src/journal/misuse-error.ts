import { CodedError } from '@reeve/base';

export type MisuseCode =
  | 'blob_missing'
  | 'payload_invalid'
  | 'restart_refused'
  | 'result_invalid'
  | 'step_invalid'
  | 'step_duplicate'
  | 'step_nested'
  | 'step_changed'
  | 'step_result_invalid'
  | 'step_limit';

/** A bug in a durable handler, or lost data. It fails the task at once: no retry can help, and no `catch` block should compensate. */
export class MisuseError extends CodedError<{ readonly code: MisuseCode }> {}

export function misuse(code: MisuseCode, message: string): MisuseError {
  return new MisuseError({ code }, message);
}
