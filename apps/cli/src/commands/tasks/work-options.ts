import type { Command } from 'commander';
import { addPair, type Pairs } from '../../input/pairs.ts';

/** Parsed options that describe the work, apart from the handler name or command. */
export interface RawWork {
  readonly payload?: string;
  readonly shell?: string;
  readonly cwd?: string;
  readonly env?: Pairs;
}

/** Adds `--payload`, `--shell`, `--cwd` and `--env`. */
export function withWork(command: Command): Command {
  return command
    .option('-p, --payload <json>', 'Handler payload: JSON, @FILE, or - for standard input')
    .option('--shell <line>', 'Run this line with /bin/sh; arguments after "--" become $0, $1, …')
    .option('--cwd <directory>', 'Working directory of the command on the worker')
    .option('--env <name=value>', 'Environment variable for the command (repeatable)', addPair);
}
