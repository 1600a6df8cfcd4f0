import { CodedError } from '@reeve/base';
import { EXIT_CODES, type ExitCode } from './exit-codes.ts';

/** Error codes raised by the CLI itself rather than by the SDK, with their exit codes. */
const CLI_ERRORS = {
  usage: EXIT_CODES.usage,
  input_invalid: EXIT_CODES.usage,
  child_failed: EXIT_CODES.failed,
  command_failed: EXIT_CODES.failed,
  not_obtained: EXIT_CODES.timedOut,
  lost: EXIT_CODES.lost,
  not_found: EXIT_CODES.notFound,
  config_refused: EXIT_CODES.refused,
  stopped_late: EXIT_CODES.failed,
  interrupted: EXIT_CODES.interrupted,
  deadline_exceeded: EXIT_CODES.timedOut,
  different: EXIT_CODES.failed,
  unreachable: EXIT_CODES.unreachable,
  auth_failed: EXIT_CODES.refused,
  no_auth: EXIT_CODES.refused,
  refused: EXIT_CODES.refused,
} as const;

export interface CliFacts {
  readonly code: keyof typeof CLI_ERRORS;
  /** Overrides the exit code that belongs to `code`. */
  readonly exitCode?: ExitCode;
  /** How to fix the problem. Printed on the second line. */
  readonly advice?: string;
  readonly taskId?: string;
}

/** An error raised by the CLI. Its message is the first line of the error output. */
export class CliError extends CodedError<CliFacts> {
  get exitCode(): ExitCode {
    return this.facts.exitCode ?? CLI_ERRORS[this.facts.code];
  }
}

/** Creates the error for invalid arguments or input. */
export function usageError(message: string, advice?: string): CliError {
  return new CliError({ code: 'usage', ...(advice && { advice }) }, message);
}

/** Creates the error for a valid request that is unsafe or impossible now. */
export function refusal(message: string, advice?: string): CliError {
  return new CliError({ code: 'refused', ...(advice && { advice }) }, message);
}

/** Creates the error for a named object that does not exist. */
export function notFound(message: string, advice?: string): CliError {
  return new CliError({ code: 'not_found', ...(advice && { advice }) }, message);
}

/** Creates the error for a command that Ctrl-C interrupted. */
export function interrupted(details: Pick<CliFacts, 'advice' | 'taskId'> = {}): CliError {
  return new CliError({ code: 'interrupted', ...details }, 'Interrupted');
}

const QUOTED_MAX = 200;

/** Quotes user input for an error message, truncated to 200 characters. */
export function quote(text: string): string {
  return JSON.stringify(text.length > QUOTED_MAX ? `${text.slice(0, QUOTED_MAX)}…` : text);
}
