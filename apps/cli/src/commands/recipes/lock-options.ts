import { usageError } from '@reeve/command/cli-error';
import { duration, sessionDuration } from '@reeve/command/input/duration';
import type { Command } from 'commander';

/** Parsed options of commands that run a user command under a lock, lease or election. */
export interface RawLockOptions {
  readonly timeout?: number;
  readonly try?: true;
  readonly quiet?: true;
  readonly sessionTimeout?: number;
  readonly grace?: number;
  readonly revocable?: true;
}

/** Adds `--session-timeout` and `--grace`. */
export function withSessionOptions(command: Command): Command {
  return command
    .option(
      '--session-timeout <duration>',
      'Heartbeat timeout before the session expires (default: 10s)',
      sessionDuration,
    )
    .option('--grace <duration>', 'Time that COMMAND gets to exit before it is killed (default: 10s)', duration);
}

/** Adds the options that control waiting for a lock or lease. */
export function withWaitOptions(command: Command): Command {
  return command
    .option('-t, --timeout <duration>', 'Maximum time to wait; exits with 124 on timeout', duration)
    .option('-n, --try', 'Fail immediately instead of waiting')
    .option('-q, --quiet', 'Print no error if it cannot be acquired')
    .option('--revocable', 'Stop COMMAND and release when another client runs --revoke');
}

/** Returns the user command after "--". @throws CliError `usage` if there is none */
export function commandLine(line: readonly string[] | undefined, example: string): readonly string[] {
  if (line !== undefined && line.length > 0) return line;
  throw usageError('No command to run', `Put it after "--": ${example}`);
}
