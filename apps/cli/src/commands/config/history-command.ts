import type { Context } from '@reeve/command/context';
import { wholeNumber } from '@reeve/command/input/numbers';
import { formatTime } from '@reeve/command/output/format';
import { renderTable } from '@reeve/command/output/table';
import type { ConfigVersion } from '@reeve/configuration';
import type { CliCommand } from '../action.ts';
import { withConfig } from './config-access.ts';

const LINES = 20;

export function addConfigHistory(config: CliCommand): void {
  config
    .command('history')
    .summary('Show the change history of a key')
    .description('List the versions of a key or of all keys under a prefix, including deleted keys, newest first.')
    .nameArgument('config_key', '<key>', 'Key or key prefix')
    .option(
      '-n, --lines <number>',
      `Maximum number of versions to list (default: ${LINES})`,
      wholeNumber({ min: 1, max: 100_000 }),
    )
    .examples('reeve config history billing/limits/max', 'reeve config history billing --json')
    .run((context, key: string, raw: { readonly lines?: number }) => showHistory(context, key, raw.lines ?? LINES));
}

async function showHistory(context: Context, key: string, lines: number): Promise<void> {
  const { ConfigHistory } = await import('@reeve/configuration');
  const { output, signal } = context;
  const all = await withConfig(context, undefined, (client, options) =>
    new ConfigHistory(client, options).list(key, { signal }),
  );
  const versions = all.slice(0, lines);
  if (output.format === 'json') for (const version of versions) await output.json(version);
  else await output.line(renderTable(buildColumns(Date.now()), versions, output));
}

function buildColumns(now: number) {
  return [
    { head: 'VERSION', text: ({ version }: ConfigVersion) => String(version), align: 'right' as const },
    { head: 'KEY', text: ({ key }: ConfigVersion) => key },
    {
      head: 'VALUE',
      text: ({ value }: ConfigVersion) => (value === undefined ? 'deleted' : JSON.stringify(value)),
      widthMax: 40,
    },
    { head: 'AUTHOR', text: ({ author }: ConfigVersion) => author },
    { head: 'PUBLISHED', text: ({ at }: ConfigVersion) => formatTime(at, now) },
    { head: 'COMMENT', text: formatComment },
  ];
}

function formatComment({ comment, rollbackTo }: ConfigVersion): string {
  const back = rollbackTo === undefined ? [] : [`rollback to ${rollbackTo}`];
  return [...back, ...(comment === undefined ? [] : [comment])].join(': ');
}
