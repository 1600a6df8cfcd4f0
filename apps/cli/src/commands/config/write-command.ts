import { usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { wholeNumber } from '@reeve/command/input/numbers';
import { nameOption } from '@reeve/command/name-kinds';
import type { Changes, Stage } from '@reeve/configuration';
import { addPair, type Pairs } from '../../input/pairs.ts';
import type { CliCommand } from '../action.ts';
import { parseAssignments, readDocument } from './assignments.ts';
import { withAuthorOptions, withConfig } from './config-access.ts';
import type { SettingsChange } from './setting-warnings.ts';
import { type RawStage, toStage, withStageOptions } from './stage-options.ts';

interface RawAuthorship {
  readonly comment?: string;
  readonly author?: string;
}

interface RawSet extends RawAuthorship, RawStage {
  readonly file?: string;
  readonly under?: string;
  readonly text?: true;
  readonly expect?: Pairs;
}

interface RawDelete extends RawAuthorship {
  readonly recursive?: true;
}

interface RawRollback extends RawAuthorship {
  readonly to?: number;
}

const version = wholeNumber({ min: 0, max: Number.MAX_SAFE_INTEGER });

/** `reeve config set`, `delete` and `rollback`. */
export function addConfigWrite(config: CliCommand): void {
  config
    .command('set')
    .summary('Set values')
    .description(
      'Set values atomically. Each value is parsed as JSON if valid and otherwise stored as a string. @FILE ' +
        'reads a file, and - reads standard input. With --share or --label, start a staged rollout instead.',
    )
    .nameArgument('config_assignment', '[assignments...]', 'Values to set, as KEY=VALUE')
    .option('-f, --file <file>', 'Read values from a JSON file; nested objects become nested keys')
    .nameOption('config_key', '--under <key>', 'Key prefix for the values of --file')
    .option('--text', 'Store all values as strings')
    .addOption(
      nameOption(
        'config_assignment',
        '--expect <key=version>',
        'Fail unless the key has this version; 0 means it must not exist (can be repeated)',
      ).argParser(addPair),
    )
    .with(withAuthorOptions, withStageOptions)
    .examples(
      "reeve config set billing/limits/max=5 billing/currency=EUR -m 'new limits'",
      'reeve config set --file billing.json --under billing',
      'reeve config set billing/limits/max=6 --share 10%',
      'reeve config set billing/limits/max=6 --expect billing/limits/max=17',
    )
    .run(setKeys);
  config
    .command('delete')
    .summary('Delete keys')
    .description('Delete keys atomically. Their history is kept, so they can be restored with "rollback".')
    .nameArgument('config_key', '<keys...>', 'Keys to delete')
    .option('-r, --recursive', 'Also delete the keys under each prefix')
    .with(withAuthorOptions)
    .examples('reeve config delete billing/currency', 'reeve config delete -r billing')
    .run(deleteKeys);
  config
    .command('rollback')
    .summary('Restore an earlier version')
    .description(
      'Restore keys to their values at an earlier version, recorded as a new version. Without --to, undo the ' +
        'last change.',
    )
    .nameArgument('config_key', '<keys...>', 'Keys or key prefixes')
    .option('--to <version>', 'Version to restore, from "reeve config history"', version)
    .with(withAuthorOptions)
    .examples('reeve config rollback billing', 'reeve config rollback billing --to 17')
    .run(rollBack);
}

async function setKeys(context: Context, words: readonly string[], raw: RawSet): Promise<ExitCode> {
  const set = await readValues(words, raw);
  const stage = toStage(raw);
  if (stage !== undefined) return beginRollout(context, { set }, { ...raw, stage });
  const { ConfigPublisher } = await import('@reeve/configuration');
  const options = { comment: raw.comment, expected: parseExpectedVersions(raw.expect), signal: context.signal };
  const published = await withConfig(context, raw.author, async (client, config) => ({
    ...(await new ConfigPublisher(client, config).publish({ set }, options)),
    ...(await findWarnings(context, { client, config, set })),
  }));
  await context.output.show(published, () => `version ${published.revision}: ${published.keys.join(', ')}`);
  return EXIT_CODES.ok;
}

async function findWarnings(context: Context, change: SettingsChange): Promise<{ warnings?: readonly string[] }> {
  const warnings = await (await import('./setting-warnings.ts')).warnAboutSettings(context, change);
  return warnings.length === 0 ? {} : { warnings };
}

async function readValues(words: readonly string[], raw: RawSet): Promise<NonNullable<Changes['set']>> {
  if (raw.under !== undefined && raw.file === undefined) throw usageError('--under requires --file');
  const form = raw.text === true ? 'text' : 'json';
  const fromFile = raw.file === undefined ? {} : await readDocument(raw.file, raw.under ?? '');
  const set = { ...fromFile, ...(await parseAssignments(words, { form, stdin: process.stdin })) };
  if (Object.keys(set).length > 0) return set;
  throw usageError('No values to set', 'Example: reeve config set billing/limits/max=5');
}

function parseExpectedVersions(pairs: Pairs = {}): Readonly<Record<string, number>> {
  return Object.fromEntries(Object.entries(pairs).map(([key, text]) => [key, version(text)]));
}

async function beginRollout(
  context: Context,
  changes: Changes,
  { stage, comment, author, expect }: RawSet & { readonly stage: Stage },
): Promise<ExitCode> {
  const { ConfigRollouts } = await import('@reeve/configuration');
  const options = { comment, expected: parseExpectedVersions(expect), signal: context.signal };
  const rollout = await withConfig(context, author, async (client, config) => ({
    ...(await new ConfigRollouts(client, config).begin(changes, stage, options)),
    ...(await findWarnings(context, { client, config, set: changes.set ?? {} })),
  }));
  const key = rollout.entries[0]?.key ?? '';
  await context.output.show(
    rollout,
    () => `Started rollout ${rollout.id}. Track it with "reeve config rollout status ${key}".`,
  );
  return EXIT_CODES.ok;
}

async function deleteKeys(context: Context, keys: readonly string[], raw: RawDelete): Promise<void> {
  const { ConfigPublisher, ConfigReader } = await import('@reeve/configuration');
  const { signal } = context;
  const published = await withConfig(context, raw.author, async (client, config) => {
    const found = await Promise.all(keys.map((key) => new ConfigReader(client, config).read(key, { signal })));
    for (const [i, key] of keys.entries()) {
      if (raw.recursive === true || found[i]?.[0]?.key === key) continue;
      throw usageError(`${key} is a key prefix`, 'Pass --recursive to delete all keys under it.');
    }
    const remove = found.flat().map(({ key }) => key);
    return new ConfigPublisher(client, config).publish({ remove }, { comment: raw.comment, signal });
  });
  await context.output.show(published, () => `version ${published.revision}: deleted ${published.keys.join(', ')}`);
}

async function rollBack(context: Context, keys: readonly string[], raw: RawRollback): Promise<void> {
  const { ConfigPublisher } = await import('@reeve/configuration');
  const options = { comment: raw.comment, signal: context.signal };
  const published = await withConfig(context, raw.author, (client, config) =>
    new ConfigPublisher(client, config).rollback({ keys, to: raw.to }, options),
  );
  await context.output.show(published, () => `version ${published.revision}: rolled back ${published.keys.join(', ')}`);
}
