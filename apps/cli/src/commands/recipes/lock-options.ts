import type { Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import { duration, sessionDuration } from '../../input/duration.ts';

/** The options of commands that run another one while they hold something, as commander gives them. */
export interface RawHolding {
  readonly timeout?: number;
  readonly try?: true;
  readonly quiet?: true;
  readonly sessionTimeout?: number;
  readonly grace?: number;
  readonly revocable?: true;
}

/** Adds the options of a command that runs another one while it holds something. */
export function withHolding(command: Command): Command {
  return command
    .option(
      '--session-timeout <duration>',
      'how long the servers wait for a sign of life (default: 10s)',
      sessionDuration,
    )
    .option('--grace <duration>', 'how long COMMAND has to end before it is killed (default: 10s)', duration);
}

/** Adds the options that say how long to wait for it. */
export function withWaiting(command: Command): Command {
  return command
    .option('-t, --timeout <duration>', 'wait no longer than this; exit code 124 when that is over', duration)
    .option('-n, --try', 'do not wait at all')
    .option('-q, --quiet', 'say nothing when it was not obtained')
    .option('--revocable', 'end COMMAND, and release, when somebody asks for it with --revoke');
}

/** The command line behind "--". Throws `usage` where there is none. */
export function commandLine(line: readonly string[] | undefined, example: string): readonly string[] {
  if (line !== undefined && line.length > 0) return line;
  throw usageError('there is no command to run', `Put it behind "--": ${example}`);
}
