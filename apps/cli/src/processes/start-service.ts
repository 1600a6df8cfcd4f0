import { type Logger, messageOf } from '@reeve/base';
import { retryStart, START_TIMEOUT_MS } from '@reeve/client/retry-start';
import type { Context } from '@reeve/command/context';
import { duration } from '@reeve/command/input/duration';
import { interruptible } from '@reeve/command/processes/interruptible';
import { waitForTurn } from '@reeve/command/processes/parent';
import { withConnectionDiagnosis } from '@reeve/command/processes/wait-for-coordinator';
import type { Command } from 'commander';
import { createLogger } from '../logger.ts';

/** The parsed `--start-timeout`. */
export interface RawStart {
  readonly startTimeout?: number;
}

interface StartOptions extends RawStart {
  readonly logger?: Logger;
  /** Additional error codes that this service retries. */
  readonly transientCodes?: readonly string[];
}

/** Adds `--start-timeout` to a long-running command. */
export function withStartTimeout(command: Command): Command {
  return command.option(
    '--start-timeout <duration>',
    'How long to keep retrying if the coordinators are unavailable at start-up; 0 means no limit (default: 5m)',
    duration,
  );
}

/** Runs `start` until it succeeds, fails permanently or exceeds `--start-timeout`. */
export function startService<T>(
  { settings, stop }: Context,
  { startTimeout = START_TIMEOUT_MS, logger, transientCodes: ownCodes = [] }: StartOptions,
  start: () => Promise<T>,
): Promise<T> {
  const onRetry = async (error: unknown, waitMs: number) => {
    const log = logger ?? (await createLogger({ name: 'reeve', level: settings.logLevel }));
    log.warn({ event: 'start_retrying', reason: describeFailure(error), waitMs }, 'cannot start yet; retrying');
  };
  const transientCodes = ['not_initialised', 'roles_required', ...ownCodes];
  const options = { timeoutMs: startTimeout, signal: stop, transientCodes, onRetry };
  return interruptible(
    waitForTurn().then(() => retryStart(() => withConnectionDiagnosis(settings, start), options)),
    stop,
  );
}

function describeFailure(error: unknown): string {
  const { advice } = (error as { readonly facts?: { readonly advice?: string } }).facts ?? {};
  return advice === undefined ? messageOf(error) : `${messageOf(error).replace(/\.$/, '')}. ${advice}`;
}
