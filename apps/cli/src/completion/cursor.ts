import type { Argument, Command, Option } from 'commander';

/** A word that can be completed to, and what it is. */
export interface Candidate {
  readonly word: string;
  readonly about?: string;
}

/** What can stand at the cursor. */
export type Place =
  | { readonly kind: 'words'; readonly words: readonly Candidate[] }
  /** A value, behind `before` in the same word. */
  | {
      readonly kind: 'value';
      readonly of: Argument | Option;
      readonly before: string;
      readonly given: readonly string[];
    };

const NOTHING: Place = { kind: 'words', words: [] };

/** Says what can stand in the place of `current`, behind `words`, as the commands are defined. */
export function placeOf(program: Command, words: readonly string[], current: string): Place {
  let command = program;
  let given: string[] = [];
  /** Whose value comes next. */
  let open: Option | undefined;
  let isOperand = false;
  for (const word of words) {
    if (!isOperand && word.startsWith('-') && word !== '-') {
      isOperand = word === '--';
      open = awaiting(command, word);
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
  if (!isOperand && current.startsWith('-')) return optionPlace(command, current);
  return operandPlace(command, given);
}

/** The option that takes the word behind `word` as its value. */
function awaiting(command: Command, word: string): Option | undefined {
  return optionsOf(command).find((option) => option.required && (option.long === word || option.short === word));
}

function optionPlace(command: Command, current: string): Place {
  const options = optionsOf(command);
  const [name = '', value] = current.split('=', 2);
  if (value === undefined)
    return {
      kind: 'words',
      words: options.map(({ long, short, description }) => ({ word: long ?? short ?? '', about: description })),
    };
  const option = options.find(({ long, required }) => required && long === name);
  return option === undefined ? NOTHING : { kind: 'value', of: option, before: `${name}=`, given: [] };
}

function operandPlace(command: Command, given: readonly string[]): Place {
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

/** The options of a command, those for help and for the version among them. */
function optionsOf(command: Command): readonly Option[] {
  return command.createHelp().visibleOptions(command);
}
