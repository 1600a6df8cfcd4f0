import { CodedError, codeOf, withoutPasswords } from '@reeve/base';
import { requirePosix } from '@reeve/base/platform';
import { addChrootHint } from '@reeve/command/chroot';
import { type CliError, interrupted, usageError } from '@reeve/command/cli-error';
import { createContext } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { requireLocalDirectories } from '@reeve/command/input/local-path';
import { colorsFor } from '@reeve/command/output/colors';
import { plainText, terminalJson, terminalText } from '@reeve/command/output/terminal-text';
import { isSupervised, sendToParent } from '@reeve/command/processes/parent';
import { errorDetails, formatReport, toReport } from '@reeve/command/report-error';
import { type Command, CommanderError } from 'commander';
import { AUDITED_COMMANDS } from './audit/audited-commands.ts';
import { buildProgram } from './build-program.ts';
import type { Act, Work } from './commands/action.ts';
import { COMPLETE } from './completion/scripts.ts';
import { findOwnOptions } from './misplaced-options.ts';
import { addRoleHint } from './role-hint.ts';

/** The commands that run a server or supervise processes. Their subcommands are clients, except those listed. */
const POSIX_COMMANDS: ReadonlySet<string> = new Set([
  'agent',
  'console',
  'coordinator',
  'coordinator restore',
  'demo',
  'history',
  'master',
  'restore',
  'serve',
  'up',
  'worker',
]);

export interface RunOptions {
  readonly version: string;
  /** Aborted on the first stop signal. */
  readonly stop: AbortSignal;
}

/** Runs `reeve` with the arguments and returns the exit code. */
export async function run(argv: readonly string[], { version, stop }: RunOptions): Promise<ExitCode> {
  let exitCode: ExitCode = EXIT_CODES.ok;
  const act: Act = async (command: Command, work: Work) => {
    const path = formatCommandPath(command);
    if (POSIX_COMMANDS.has(path)) requirePosix(`"reeve ${path}"`);
    requireLocalDirectories(command);
    const context = createContext(command.optsWithGlobals(), stop);
    try {
      const audited = AUDITED_COMMANDS.get(path);
      const running = audited
        ? (await import('./audit/audit-command.ts')).runAudited({ path, command, audited }, context, work)
        : work(context);
      exitCode = (await running) ?? EXIT_CODES.ok;
    } catch (error) {
      const explained = await addChrootHint(error, context);
      throw await addRoleHint(explained, context.settings.root, path);
    }
  };
  let options: ReadonlyMap<string, string | undefined> = new Map();
  try {
    if (argv[0] === COMPLETE) return await (await import('./completion/complete.ts')).complete(argv.slice(1), stop);
    const built = await buildProgram(argv, { act, version });
    const { program, own } = built;
    options = findOwnOptions(built);
    if (own.length === 0) program.outputHelp();
    else await parse(program, own);
    return exitCode;
  } catch (error) {
    // An abort after a stop signal is an interrupt, not a failure.
    const isInterrupt = stop.aborted && (error === stop.reason || codeOf(error) === 'aborted');
    return fail(
      isInterrupt ? interrupted(error instanceof CodedError ? errorDetails(error.facts) : {}) : error,
      options,
    );
  }
}

function formatCommandPath(command: Command): string {
  return command.parent === null ? '' : `${formatCommandPath(command.parent)} ${command.name()}`.trim();
}

/** Reports an error to the parent process or on standard error. */
async function fail(error: unknown, options: ReadonlyMap<string, string | undefined>): Promise<ExitCode> {
  const report = toReport(error);
  await sendToParent({ kind: 'failed', report });
  if (isSupervised()) return report.exitCode;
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

/** Parses the arguments and runs the command. */
async function parse(program: Command, own: readonly string[]): Promise<void> {
  try {
    await program.parseAsync(own, { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode !== 0) throw toUsageError(error, program, own);
  }
}

/** Converts a commander error. Its message may have a suggestion on the second line. */
function toUsageError(error: CommanderError, program: Command, own: readonly string[]): CliError {
  const [message = '', suggestion = ''] = withoutValues(error.message.replace(/^error: /, '')).split('\n');
  const command = findCommandPath(program, own);
  const help = `See "${[program.name(), ...command, '--help'].join(' ')}".`;
  if (error.code !== 'commander.help') {
    return usageError(message, suggestion === '' ? help : `${suggestion.replace(/^\(|\)$/g, '')} ${help}`);
  }
  const isKnown = command.length > 0;
  return usageError(isKnown ? `"${command.join(' ')}" requires a subcommand` : 'Unknown command', help);
}

/** Removes the option value from a message, because it may be a password. */
function withoutValues(message: string): string {
  return message
    .replace(/^(option '[^']*') argument '.*' is invalid\./s, '$1 is invalid.')
    .replace(/^(unknown option '[^'=]*)=.*'/s, "$1'");
}

/** Returns the leading arguments that name a known command. */
function findCommandPath(command: Command, line: readonly string[]): readonly string[] {
  const [word = '', ...more] = line;
  if (word.startsWith('-')) {
    const option = command.options.find(({ long, short }) => long === word || short === word);
    return findCommandPath(command, option?.required === true ? more.slice(1) : more);
  }
  const next = command.commands.find((one) => one.name() === word || one.aliases().includes(word));
  return next === undefined ? [] : [next.name(), ...findCommandPath(next, more)];
}
