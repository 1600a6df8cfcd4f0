import { withConnectionOptions } from '@reeve/command/settings';
import type { Command } from 'commander';
import { groups } from './command-table.ts';
import { type Act, CliCommand } from './commands/action.ts';

const EXIT_CODES_HELP = `Exit codes:
  0         Success
  1         A task or check failed
  2         Invalid usage or input
  3         Not found
  4         Coordinator unreachable
  5         Request refused
  6         Lock, lease or session lost
  124       Timed out
  126, 127  The command after "--" is not executable, or was not found
  130       Interrupted
`;

/** The commander program and the arguments for it to parse. */
export interface BuiltProgram {
  readonly program: Command;
  /** The arguments without the user's command after "--", which the context holds. */
  readonly own: readonly string[];
  /** Whether the command accepts a user command. If so, the operands may include one whose "--" was forgotten. */
  readonly acceptsUserCommand: boolean;
}

interface ProgramOptions {
  readonly act: Act;
  readonly version: string;
}

/** Builds the program with only the command that `words` names, or with all commands if it names no known one. */
export async function buildProgram(words: readonly string[], { act, version }: ProgramOptions): Promise<BuiltProgram> {
  const actWithLine: Act = (command, work) => act(command, (context) => work({ ...context, line }));
  const program = new CliCommand(actWithLine, 'reeve')
    .description('Reeve is a distributed task scheduler with a built-in, ZooKeeper-compatible coordinator.')
    .configureOutput({ writeErr: () => {} })
    .exitOverride()
    .showSuggestionAfterError()
    .helpOption('-h, --help', 'Show help')
    .helpCommand('help [command]', 'Show help for a command.')
    .examples('reeve up', 'reeve submit --wait -- echo hello', 'reeve status')
    .addHelpText('after', EXIT_CODES_HELP);
  withConnectionOptions(program);
  const argv = expandNamespaceFlag(program, words);
  const [name = '', part = ''] = findOperands(program, argv);
  const isKnown = groups.some(({ rows }) => rows.some(({ names }) => names.includes(name)));
  // After a command, the flag belongs to that command: `reeve znode set --version 3`.
  if (!isKnown) program.version(version, '-V, --version', 'Show the version');
  const acceptsUserCommand = takesUserCommand([name, part]);
  const { own, line } = acceptsUserCommand ? splitLine(argv) : { own: argv };
  for (const { heading, rows } of groups) {
    program.commandsGroup(heading);
    for (const { names, load } of rows) if (!isKnown || names.includes(name)) (await load())(program);
  }
  return { program, own, acceptsUserCommand };
}

/** Rewrites `-n` to `--namespace` where it precedes the command name. */
function expandNamespaceFlag({ options }: Command, argv: readonly string[]): readonly string[] {
  const line = [...argv];
  for (let at = 0; line[at]?.startsWith('-') === true && line[at] !== '--'; at += 1) {
    const [, value] = /^-n(.*)$/s.exec(line[at] as string) ?? [];
    if (value !== undefined) line[at] = value === '' ? '--namespace' : `--namespace=${value}`;
    const word = line[at];
    if (options.some(({ required, long, short }) => required && (long === word || short === word))) at += 1;
  }
  return line;
}

/** Whether the named command accepts a user command after "--". */
function takesUserCommand([name = '', part = '']: readonly string[]): boolean {
  const lines = groups.flatMap(({ rows }) => rows.flatMap((row) => row.lines ?? []));
  return lines.includes(name) || lines.includes(`${name} ${part}`);
}

/** The arguments before "--" that are neither global options nor their values. */
function findOperands({ options }: Command, argv: readonly string[]): readonly string[] {
  const { own } = splitLine(argv);
  const takingValues = options.filter(({ required }) => required).flatMap(({ long, short }) => [long, short]);
  return own.filter((word, at) => !word.startsWith('-') && (at === 0 || !takingValues.includes(own[at - 1])));
}

function splitLine(argv: readonly string[]): { readonly own: readonly string[]; readonly line?: readonly string[] } {
  const dashes = argv.indexOf('--');
  return dashes < 0 ? { own: argv } : { own: argv.slice(0, dashes), line: argv.slice(dashes + 1) };
}
