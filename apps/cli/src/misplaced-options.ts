import type { Command, Option } from 'commander';
import type { BuiltProgram } from './build-program.ts';

/** One of Reeve's options on a command line. */
interface OwnOption {
  readonly name: string;
  readonly value: string | undefined;
  /** The number of operands before the option, not counting command names. */
  readonly wordsBefore: number;
}

/**
 * Finds Reeve's long options and their values, even on an invalid command line. Option values and the options of a user
 * command are not mistaken for them.
 */
export function findOwnOptions({
  program,
  own,
  acceptsUserCommand,
}: BuiltProgram): ReadonlyMap<string, string | undefined> {
  const found: OwnOption[] = [];
  let command = program;
  let wordsBefore = 0;
  const end = own.indexOf('--');
  const line = end < 0 ? own : own.slice(0, end);
  for (let at = 0; at < line.length; at += 1) {
    const word = line[at] as string;
    const next = command.commands.find((one) => [one.name(), ...one.aliases()].includes(word));
    if (next !== undefined && wordsBefore === 0) command = next;
    else if (!word.startsWith('-')) wordsBefore += 1;
    else {
      const [name = '', value] = word.split('=', 2);
      const option = findOption(command, name);
      const values = value === undefined ? valuesAt(line.slice(at + 1), option) : [value];
      found.push({ name: option?.long ?? name, value: values[0], wordsBefore });
      if (value === undefined) at += values.length;
    }
  }
  const most = acceptsUserCommand ? countOwnOperands(command, wordsBefore) : wordsBefore;
  return new Map(found.filter((option) => option.wordsBefore <= most).map(({ name, value }) => [name, value]));
}

/** Returns the following arguments that are values of the option. */
function valuesAt(line: readonly string[], option: Option | undefined): readonly string[] {
  if (option?.required !== true) return [];
  const next = line.findIndex((word, at) => at > 0 && (!option.variadic || word.startsWith('-')));
  return next < 0 ? line : line.slice(0, next);
}

function findOption(command: Command, name: string): Option | undefined {
  const option = command.options.find(({ long, short }) => long === name || short === name);
  return option ?? (command.parent === null ? undefined : findOption(command.parent, name));
}

/** Returns the number of operands before a user command whose "--" is missing. */
function countOwnOperands({ registeredArguments }: Command, words: number): number {
  const isHandler = registeredArguments[0]?.name() === 'handler';
  if (isHandler) return words > 1 ? 0 : 1;
  return registeredArguments.some(({ variadic }) => variadic) ? words : registeredArguments.length;
}
