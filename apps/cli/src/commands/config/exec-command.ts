import { constants } from 'node:os';
import { quote, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { duration } from '@reeve/command/input/duration';
import { optionValue } from '@reeve/command/input/option-value';
import { plainText } from '@reeve/command/output/terminal-text';
import { addPair } from '../../input/pairs.ts';
import type { CliCommand } from '../action.ts';
import { commandLine } from '../recipes/lock-options.ts';
import { type RawFollowing, startFollowing, withFollowOptions } from './follow-options.ts';

interface RawExec extends RawFollowing {
  readonly out?: string;
  readonly template?: string;
  readonly check?: string;
  readonly signal?: NodeJS.Signals;
  readonly prefix?: string;
  readonly once?: true;
  readonly grace?: number;
}

const GRACE_MS = 10_000;

export function addConfigExec(config: CliCommand): void {
  config
    .command('exec')
    .summary('Run a command with config values and reload it on changes')
    .description(
      'Run COMMAND with config values in its environment (billing/limits/max becomes BILLING_LIMITS_MAX) or in ' +
        'a file. When the values change, restart COMMAND or send it a signal. Exits with the exit code of COMMAND.',
    )
    .usage('[options] KEY… -- COMMAND [ARG…]')
    .nameArgument('config_key', '<keys...>', 'Keys or key prefixes')
    .option('--out <file>', 'Write the values to this file: NAME=value lines if it ends in .env, otherwise JSON')
    .option('--template <file>', 'Handlebars template for --out; keys are available as nested objects')
    .option(
      '--check <command>',
      'Shell command that validates the new file before it is installed; {} is its temporary path',
    )
    .option(
      '--signal <name>',
      'Signal to send when the file changes, such as HUP, instead of restarting COMMAND',
      optionValue(parseSignal),
    )
    .option('--prefix <text>', 'Prefix for environment variable names; not used with --out')
    .option('--once', 'Use the current values and do not watch for changes')
    .option('--label <name=value>', 'Subscriber label for targeted rollouts (can be repeated)', addPair)
    .option('--grace <duration>', 'Time that COMMAND gets to exit before it is killed (default: 10s)', duration)
    .with(withFollowOptions)
    .examples(
      'reeve config exec billing -- node server.js',
      "reeve config exec web --out nginx.conf --template nginx.hbs --check 'nginx -t -c $PWD/{}' --signal HUP -- nginx -g 'daemon off;'",
      'reeve config exec billing --once -- printenv BILLING_LIMITS_MAX',
    )
    .run(execWithConfig);
}

async function execWithConfig(context: Context, keys: readonly string[], raw: RawExec): Promise<ExitCode> {
  if (raw.out === undefined) {
    const dependent = (['template', 'check', 'signal'] as const).find((option) => raw[option] !== undefined);
    if (dependent !== undefined) throw usageError(`--${dependent} requires --out`);
  }
  if (raw.out !== undefined && raw.prefix !== undefined)
    context.output.note('Warning: --prefix has no effect with --out.');
  if (raw.once === true && raw.signal !== undefined)
    context.output.note('Warning: --signal has no effect with --once.');
  const command = commandLine(context.line, `reeve config exec ${keys.join(' ')} -- COMMAND`);
  const [{ ConfigFile }, { ConfiguredProcess }] = await Promise.all([
    import('../../processes/config-file.ts'),
    import('../../processes/configured-process.ts'),
  ]);
  const file =
    raw.out === undefined
      ? undefined
      : await ConfigFile.open({ file: raw.out, template: raw.template, check: raw.check });
  const follower = await startFollowing(context, keys, raw);
  try {
    const daemon = new ConfiguredProcess({
      follower,
      keys,
      line: command,
      file,
      prefix: raw.prefix ?? '',
      onChange: raw.once === true ? 'nothing' : (raw.signal ?? 'restart'),
      graceMs: raw.grace ?? GRACE_MS,
      stop: context.stop,
      note: (text) => process.stderr.write(plainText(`reeve: ${text}\n`)),
    });
    return await daemon.run();
  } finally {
    await follower.stop();
  }
}

function parseSignal(text: string): NodeJS.Signals {
  const name = `SIG${text.toUpperCase().replace(/^SIG/, '')}`;
  if (Object.hasOwn(constants.signals, name)) return name as NodeJS.Signals;
  throw usageError(`Unknown signal ${quote(text)}`, 'Examples: HUP, USR1.');
}
