import { notFound } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { renderTable } from '@reeve/command/output/table';
import type { CliCommand } from '../action.ts';
import { valueText, withConfig } from './config-access.ts';

interface RawGet {
  readonly at?: number;
  readonly default?: string;
}

/** `reeve config get` and `list`. */
export function addConfigRead(config: CliCommand): void {
  config
    .command('get')
    .summary('Print a value')
    .description(
      'Print the value of a key: strings verbatim, anything else as JSON. A key prefix is printed as one object.',
    )
    .nameArgument('config_key', '<key>', 'Key, such as billing/limits/max, or key prefix, such as billing')
    .option('--default <text>', 'Value to print if the key does not exist')
    .examples(
      'reeve config get billing/limits/max',
      'reeve config get billing',
      'reeve config get flags/new-ui --default false',
    )
    .run(getKey);
  config
    .command('list')
    .summary('List keys')
    .description('List keys with their values and versions.')
    .nameArgument('config_key', '[tree]', 'List only this key and the keys under it')
    .examples('reeve config list', 'reeve config list billing --json')
    .run(listKeys);
}

async function getKey(context: Context, key: string, raw: RawGet): Promise<ExitCode> {
  const { ConfigReader, documentAt } = await import('@reeve/configuration');
  const { output, signal } = context;
  return withConfig(context, undefined, async (client, options) => {
    const found = await new ConfigReader(client, options).read(key, { signal }).catch((error) => {
      if (raw.default !== undefined && error?.code === 'key_unknown') return [];
      throw error;
    });
    if (found.length === 0) {
      await output.bytes(Buffer.from(`${raw.default ?? ''}\n`));
      return EXIT_CODES.ok;
    }
    const values = found.map((one) => [one.key, one.value] as const);
    const document = documentAt(values, key);
    const isTree = found[0]?.key !== key;
    const version = Math.max(...found.map((one) => one.version));
    const text = isTree ? JSON.stringify(document, null, 2) : valueText(document);
    if (output.format === 'json') await output.json({ key, value: document, version });
    else await output.bytes(Buffer.from(`${text}\n`));
    return EXIT_CODES.ok;
  });
}

async function listKeys(context: Context, tree: string | undefined): Promise<void> {
  const { ConfigReader } = await import('@reeve/configuration');
  const { output, signal } = context;
  const found = await withConfig(context, undefined, (client, options) =>
    new ConfigReader(client, options).read(tree, { signal }),
  );
  if (output.format === 'json') {
    for (const one of found) await output.json(one);
    return;
  }
  if (found.length === 0) throw notFound('No config keys found');
  const columns = [
    { head: 'KEY', text: ({ key }: { key: string }) => key },
    { head: 'VERSION', text: (row: { version: number }) => String(row.version), align: 'right' as const },
    { head: 'VALUE', text: (row: (typeof found)[number]) => JSON.stringify(row.value) },
  ];
  await output.line(renderTable<(typeof found)[number]>(columns, found, output));
}
