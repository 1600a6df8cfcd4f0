import type { Argument, Command, Option } from 'commander';

/** A completion and its description. */
export interface Candidate {
  readonly word: string;
  readonly about?: string;
}

/** What the command line expects at the cursor. */
export type Expected =
  | { readonly kind: 'words'; readonly words: readonly Candidate[] }
  /** A value, which follows `before` in the same word. */
  | {
      readonly kind: 'value';
      readonly of: Argument | Option;
      readonly before: string;
      readonly given: readonly string[];
    };

const NOTHING: Expected = { kind: 'words', words: [] };

/** Determines from the command definitions what is expected at `current`, after `words`. */
export function expectedAt(program: Command, words: readonly string[], current: string): Expected {
  let command = program;
  let given: string[] = [];
  /** The option that expects a value next. */
  let open: Option | undefined;
  let isOperand = false;
  for (const word of words) {
    if (!isOperand && word.startsWith('-') && word !== '-') {
      isOperand = word === '--';
      open = findValueOption(command, word);
      continue;
    }
    const next = command.commands.find((one) => one.name() === word || one.aliases().includes(word));
    if (open !== undefined) open = open.variadic ? open : undefined;
    else if (next === undefined) given.push(word);
    else {
      command = next;
      given = [];
    }
  }
  if (open !== undefined && !(open.variadic && current.startsWith('-')))
    return { kind: 'value', of: open, before: '', given: [] };
  if (!isOperand && current.startsWith('-')) return expectOption(command, current);
  return expectOperand(command, given);
}

/** Returns the option named by `word` if it takes a value. */
function findValueOption(command: Command, word: string): Option | undefined {
  return visibleOptions(command).find((option) => option.required && (option.long === word || option.short === word));
}

function expectOption(command: Command, current: string): Expected {
  const options = visibleOptions(command);
  const [name = '', value] = current.split('=', 2);
  if (value === undefined)
    return {
      kind: 'words',
      words: options.map(({ long, short, description }) => ({ word: long ?? short ?? '', about: description })),
    };
  const option = options.find(({ long, required }) => required && long === name);
  return option === undefined ? NOTHING : { kind: 'value', of: option, before: `${name}=`, given: [] };
}

function expectOperand(command: Command, given: readonly string[]): Expected {
  if (command.commands.length > 0) {
    if (given.some((word) => word !== 'help')) return NOTHING;
    const commands = command.createHelp().visibleCommands(command);
    return {
      kind: 'words',
      words: commands.map((one) => ({ word: one.name(), about: one.summary() || one.description() })),
    };
  }
  const { registeredArguments } = command;
  const last = registeredArguments.at(-1);
  const argument = registeredArguments[given.length] ?? (last?.variadic === true ? last : undefined);
  return argument === undefined ? NOTHING : { kind: 'value', of: argument, before: '', given };
}

/** Includes `--help` and `--version`. */
function visibleOptions(command: Command): readonly Option[] {
  return command.createHelp().visibleOptions(command);
}
