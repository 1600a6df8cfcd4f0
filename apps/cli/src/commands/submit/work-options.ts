import { type Command, Option } from 'commander';
import { addPair, type Pairs } from '../../input/pairs.ts';

/** Parsed options that describe the work, apart from the handler name or command. */
export interface RawWork {
  readonly payload?: string;
  readonly shell?: string;
  readonly cwd?: string;
  readonly env?: Pairs;
}

/** Creates `--payload`, `--shell`, `--cwd` and `--env`. */
export function workFlags(): readonly Option[] {
  return [
    new Option('-p, --payload <json>', 'Handler payload: JSON, @FILE, or - for standard input'),
    new Option('--shell <line>', 'Run this line with /bin/sh; arguments after "--" become $0, $1, …'),
    new Option('--cwd <directory>', 'Working directory of the command on the worker'),
    new Option('--env <name=value>', 'Environment variable for the command (can be repeated)').argParser(addPair),
  ];
}

export function withWork(command: Command): Command {
  for (const option of workFlags()) command.addOption(option);
  return command;
}
