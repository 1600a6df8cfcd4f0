import { CodedError } from '@reeve/base';
import { EXIT_CODES, type ExitCode } from './exit-codes.ts';

/** Error codes raised by the CLI itself rather than by the SDK. */
type CliErrorCode =
  | 'usage'
  | 'input_invalid'
  | 'child_failed'
  | 'command_failed'
  | 'not_obtained'
  | 'lost'
  | 'not_found'
  | 'config_refused'
  | 'stopped_late'
  | 'interrupted'
  | 'deadline_exceeded'
  | 'different'
  | 'unreachable'
  | 'auth_failed'
  | 'no_auth'
  | 'refused';

export interface CliFacts {
  readonly code: CliErrorCode;
  readonly exitCode: ExitCode;
  /** How to fix the problem. Printed on the second line. */
  readonly advice?: string;
  readonly taskId?: string;
}

/** An error raised by the CLI. Its message is the first line of the error output. */
export class CliError extends CodedError<CliFacts> {}

/** Creates the error for invalid arguments or input. */
export function usageError(message: string, advice?: string): CliError {
  return new CliError(
    { code: 'usage', exitCode: EXIT_CODES.usage, ...(advice === undefined ? {} : { advice }) },
    message,
  );
}

/** Creates the error for a valid request that is unsafe or impossible now. */
export function refusal(message: string, advice: string): CliError {
  return new CliError({ code: 'refused', exitCode: EXIT_CODES.refused, advice }, message);
}

/** Creates the error for a named object that does not exist. */
export function notFound(message: string, advice?: string): CliError {
  return new CliError({ code: 'not_found', exitCode: EXIT_CODES.notFound, ...(advice && { advice }) }, message);
}

/** Creates the error for a command that Ctrl-C interrupted. */
export function interrupted(details: Pick<CliFacts, 'advice' | 'taskId'> = {}): CliError {
  return new CliError({ code: 'interrupted', exitCode: EXIT_CODES.interrupted, ...details }, 'Interrupted');
}

const QUOTED_MAX = 200;

/** Quotes user input for an error message, truncated to 200 characters. */
export function quote(text: string): string {
  return JSON.stringify(text.length > QUOTED_MAX ? `${text.slice(0, QUOTED_MAX)}…` : text);
}
