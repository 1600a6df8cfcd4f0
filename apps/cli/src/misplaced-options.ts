import type { Command, Option } from 'commander';
import type { Built } from './build-program.ts';

/** An option of Reeve on a command line. */
interface OwnOption {
  readonly name: string;
  readonly value: string | undefined;
  /** How many words that are no options, nor names of commands, stand before it. */
  readonly wordsBefore: number;
}

/**
 * The long options of Reeve on a command line, with their values, whether or not the line is right. The value of an
 * option is none, however it looks, nor is an option of a command of the user's.
 */
export function ownOptions({ program, own, words }: Built): ReadonlyMap<string, string | undefined> {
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
      const option = optionOf(command, name);
      const values = value === undefined ? valuesAt(line.slice(at + 1), option) : [value];
      found.push({ name: option?.long ?? name, value: values[0], wordsBefore });
      if (value === undefined) at += values.length;
    }
  }
  const most = words === 'of both' ? wordsOfReeve(command, wordsBefore) : wordsBefore;
  return new Map(found.filter((option) => option.wordsBefore <= most).map(({ name, value }) => [name, value]));
}

/** The words that an option takes of those behind it. */
function valuesAt(line: readonly string[], option: Option | undefined): readonly string[] {
  if (option?.required !== true) return [];
  const next = line.findIndex((word, at) => at > 0 && (!option.variadic || word.startsWith('-')));
  return next < 0 ? line : line.slice(0, next);
}

function optionOf(command: Command, name: string): Option | undefined {
  const option = command.options.find(({ long, short }) => long === name || short === name);
  return option ?? (command.parent === null ? undefined : optionOf(command.parent, name));
}

/** After how many words a command of the user's begins that stands there without its "--". */
function wordsOfReeve({ registeredArguments }: Command, words: number): number {
  const isHandler = registeredArguments[0]?.name() === 'handler';
  if (isHandler) return words > 1 ? 0 : 1;
  return registeredArguments.some(({ variadic }) => variadic) ? words : registeredArguments.length;
}
