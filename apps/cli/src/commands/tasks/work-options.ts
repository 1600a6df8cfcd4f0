import type { Command } from 'commander';
import { addPair, type Pairs } from '../../input/pairs.ts';

/** What a task runs beside the name of a handler or a command line, as commander gives it. */
export interface RawWork {
  readonly payload?: string;
  readonly shell?: string;
  readonly cwd?: string;
  readonly env?: Pairs;
}

/** Adds the options that say what a task runs. */
export function withWork(command: Command): Command {
  return command
    .option('-p, --payload <json>', 'what the handler is given: JSON, @FILE, or - for standard input')
    .option('--shell <line>', 'run a line by /bin/sh; what follows "--" becomes $0, $1, …')
    .option('--cwd <directory>', 'directory of the command, at the worker')
    .option('--env <name=value>', 'a variable for the command; may be repeated', addPair);
}
