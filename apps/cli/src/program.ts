import { CodedError, codeOf, withoutPasswords } from '@reeve/base';
import { type Command, CommanderError } from 'commander';
import { buildProgram } from './build-program.ts';
import { type CliError, interrupted, usageError } from './cli-error.ts';
import type { Act, Work } from './commands/action.ts';
import { COMPLETE } from './completion/scripts.ts';
import { contextOf } from './context.ts';
import { EXIT_CODES, type ExitCode } from './exit-codes.ts';
import { ownOptions } from './misplaced-options.ts';
import { colorsFor } from './output/colors.ts';
import { plainText, terminalJson, terminalText } from './output/terminal-text.ts';
import { speaksForUs, tellParent } from './processes/parent.ts';
import { besides, formatReport, reportOf } from './report-error.ts';
import { namingRole } from './role-hint.ts';

/** What the program is told beside its arguments. */
export interface Surroundings {
  readonly version: string;
  /** Fires at the first signal to stop. */
  readonly stop: AbortSignal;
}

/** Runs `reeve` with these arguments and says what to exit with. */
export async function run(argv: readonly string[], { version, stop }: Surroundings): Promise<ExitCode> {
  let exitCode: ExitCode = EXIT_CODES.ok;
  const act: Act = async (command: Command, work: Work) => {
    const context = contextOf(command.optsWithGlobals(), stop);
    try {
      exitCode = (await work(context)) ?? EXIT_CODES.ok;
    } catch (error) {
      throw await namingRole(error, context.settings.root, command.name());
    }
  };
  let options: ReadonlyMap<string, string | undefined> = new Map();
  try {
    if (argv[0] === COMPLETE) return await (await import('./completion/complete.ts')).complete(argv.slice(1), stop);
    const built = await buildProgram(argv, { act, version });
    const { program, own } = built;
    options = ownOptions(built);
    if (own.length === 0) program.outputHelp();
    else await parse(program, own);
    return exitCode;
  } catch (error) {
    // Who has given up waiting was told to.
    const isToldTo = stop.aborted && codeOf(error) === 'aborted';
    return fail(isToldTo ? interrupted(error instanceof CodedError ? besides(error.facts) : {}) : error, options);
  }
}

/** Says what went wrong: to the parent process, to a program, or to a person. */
async function fail(error: unknown, options: ReadonlyMap<string, string | undefined>): Promise<ExitCode> {
  const report = reportOf(error);
  await tellParent({ kind: 'failed', report });
  if (speaksForUs()) return report.exitCode;
  const { stderr, env } = process;
  const isDebug = options.get('--log-level') === 'debug' && error instanceof Error;
  const text = formatReport(report, colorsFor({ isTTY: stderr.isTTY === true, env }));
  const { exitCode, ...facts } = report;
  stderr.write(
    options.has('--json') ? `${terminalJson(JSON.stringify({ error: facts }))}\n` : terminalText(`${text}\n`),
  );
  if (isDebug) stderr.write(plainText(`${withoutPasswords(String(error.stack))}\n`));
  return exitCode;
}

/** Parses a line and does what it asks for. */
async function parse(program: Command, own: readonly string[]): Promise<void> {
  try {
    await program.parseAsync(own, { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode !== 0) throw usageOf(error, program, own);
  }
}

/** What commander found wrong, in our words. Its message may hold a suggestion on a second line. */
function usageOf(error: CommanderError, program: Command, own: readonly string[]): CliError {
  const [message = '', suggestion = ''] = withoutValues(error.message.replace(/^error: /, '')).split('\n');
  const command = commandIn(program, own);
  const help = `See "${[program.name(), ...command, '--help'].join(' ')}".`;
  if (error.code !== 'commander.help') {
    return usageError(message, suggestion === '' ? help : `${suggestion.replace(/^\(|\)$/g, '')} ${help}`);
  }
  const isKnown = command.length > 0;
  return usageError(isKnown ? `"${command.join(' ')}" is not a whole command` : 'there is no such command', help);
}

/** The message without the value of the option that it names: that may be a password. */
function withoutValues(message: string): string {
  return message
    .replace(/^(option '[^']*') argument '.*' is invalid\./s, '$1 is invalid.')
    .replace(/^(unknown option '[^'=]*)=.*'/s, "$1'");
}

/** The words of a line that name a command, as far as it is known. */
function commandIn(command: Command, line: readonly string[]): readonly string[] {
  const [word = '', ...more] = line;
  if (word.startsWith('-')) {
    const option = command.options.find(({ long, short }) => long === word || short === word);
    return commandIn(command, option?.required === true ? more.slice(1) : more);
  }
  const next = command.commands.find((one) => one.name() === word || one.aliases().includes(word));
  return next === undefined ? [] : [next.name(), ...commandIn(next, more)];
}
