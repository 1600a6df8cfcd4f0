import { CodedError } from '@reeve/base';
import type { CheckedTask, ReadChild } from '@reeve/durable/release-check';

/** A task that has been read, and the code on which to run it. The output of the code goes to standard error. */
export interface ReplayRequest {
  readonly task: CheckedTask;
  readonly readChild: ReadChild;
  readonly handlers: readonly string[];
  readonly runsSteps: boolean;
  /** The address at which the process waits for a debugger. */
  readonly inspect?: string | undefined;
  readonly env: NodeJS.ProcessEnv;
  readonly signal?: AbortSignal | undefined;
}

/** The files cannot be loaded, or cannot run the task. */
export class ReplayError extends CodedError<{ readonly code: 'handlers_unusable'; readonly advice?: string }> {}

export function toEndedError({ code, killedBy }: Record<'code' | 'killedBy', unknown>, advice?: string): ReplayError {
  const message = `The handler's process ended (${killedBy ?? `exit code ${code}`}).`;
  return new ReplayError({ code: 'handlers_unusable', ...(advice && { advice }) }, message);
}
