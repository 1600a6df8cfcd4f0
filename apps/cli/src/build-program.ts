import { Command } from 'commander';
import { groups } from './command-table.ts';
import { type Act, examples } from './commands/action.ts';
import { withPlace } from './settings.ts';

const EXIT_CODES_HELP = `
Exit codes:
  0  done                       5    understood and refused
  1  a task did not succeed     6    what was held was lost
  2  wrong usage                124  not in time
  3  there is no such thing     130  interrupted
  4  no coordinator answers     126, 127  a command behind "--" cannot be run
`;

/** The program, and what it is to parse. */
export interface Built {
  readonly program: Command;
  /** The command line without the user's own behind "--", which its command has already. */
  readonly own: readonly string[];
  /** Whose words stand there beside options: a command line of the user's may be among them, its "--" forgotten. */
  readonly words: 'of Reeve' | 'of both';
}

/** What the program is built with. */
interface Surroundings {
  readonly act: Act;
  readonly version: string;
}

/** The program for a command line: with the one command that it names, or with all when it names none that is known. */
export async function buildProgram(words: readonly string[], { act, version }: Surroundings): Promise<Built> {
  const program = new Command('reeve')
    .description('Runs tasks on many machines: none is lost, each is finished once.')
    .configureOutput({ writeErr: () => {} })
    .exitOverride()
    .showSuggestionAfterError()
    .addHelpText('after', examples('reeve up', 'reeve submit --wait -- echo hello', 'reeve status') + EXIT_CODES_HELP);
  withPlace(program);
  const argv = spelledOut(program, words);
  const [name = '', part = ''] = operandsOf(program, argv);
  const isKnown = groups.some(({ rows }) => rows.some(({ names }) => names.includes(name)));
  // Behind a command it is the command's: `reeve znode set --version 3`.
  if (!isKnown) program.version(version, '-V, --version');
  const isBeforeLine = takesLine([name, part]);
  const { own, line } = isBeforeLine ? splitLine(argv) : { own: argv };
  for (const { heading, rows } of groups) {
    program.commandsGroup(heading);
    for (const { names, load } of rows) if (!isKnown || names.includes(name)) (await load())(program, act, line);
  }
  return { program, own, words: isBeforeLine ? 'of both' : 'of Reeve' };
}

/** The same line with the long name of the namespace's option where `-n` stands before the command. */
function spelledOut({ options }: Command, argv: readonly string[]): readonly string[] {
  const line = [...argv];
  for (let at = 0; line[at]?.startsWith('-') === true && line[at] !== '--'; at += 1) {
    const [, value] = /^-n(.*)$/s.exec(line[at] as string) ?? [];
    if (value !== undefined) line[at] = value === '' ? '--namespace' : `--namespace=${value}`;
    const word = line[at];
    if (options.some(({ required, long, short }) => required && (long === word || short === word))) at += 1;
  }
  return line;
}

/** Whether a command line of the user's own stands behind the "--" of a command, named by its words. */
function takesLine([name = '', part = '']: readonly string[]): boolean {
  const lines = groups.flatMap(({ rows }) => rows.flatMap((row) => row.lines ?? []));
  return lines.includes(name) || lines.includes(`${name} ${part}`);
}

/** The words before "--" that are no options, as far as the program itself knows options. */
function operandsOf({ options }: Command, argv: readonly string[]): readonly string[] {
  const { own } = splitLine(argv);
  const takingValues = options.filter(({ required }) => required).flatMap(({ long, short }) => [long, short]);
  return own.filter((word, at) => !word.startsWith('-') && (at === 0 || !takingValues.includes(own[at - 1])));
}

function splitLine(argv: readonly string[]): { readonly own: readonly string[]; readonly line?: readonly string[] } {
  const dashes = argv.indexOf('--');
  return dashes < 0 ? { own: argv } : { own: argv.slice(0, dashes), line: argv.slice(dashes + 1) };
}
