import { wholeNumber } from '@reeve/command/input/numbers';
import type { CliCommand } from '../action.ts';

/** `reeve audit`: queries the audit log. */
export function addAudit(program: CliCommand): void {
  program
    .command('audit')
    .summary('Query the audit log')
    .description(
      'Show changes, sign-ins and refusals, newest first. Without options, it shows the latest 20 entries of each category.',
    )
    .option('--since <time>', 'Only entries at or after this time, such as 2h, yesterday or 2026-01-31')
    .option('--until <time>', 'Only entries before this time')
    .option('--by <name>', 'Only entries of users or API keys whose name contains this text')
    .option('--address <address>', 'Only entries of clients whose IP address contains this text')
    .option('--action <actions>', 'Only these actions, such as key.create, or their subject, such as key', addWords)
    .option('--object <object>', 'Only entries about this object, such as key:ci, a part of its name, or a task id')
    .option('--outcome <outcomes>', 'Only these outcomes: ok, refused, failed, unknown', addWords)
    .option('--category <categories>', 'Only these categories, such as access, changes or sessions', addWords)
    .option('--limit <number>', 'Maximum number of entries (default: 100)', wholeNumber({ min: 1, max: 1_000_000 }))
    .option('--all', 'Show every matching entry')
    .option('--before <position>', 'Continue a listing at the position that it printed')
    .examples(
      'reeve audit',
      'reeve audit --action key --since 90d',
      'reeve audit --by ada@example.com --outcome refused',
      'reeve audit --since 2026-01-01 --until 2026-02-01 --all --json',
    )
    .load(async () => (await import('./show-audit.ts')).showAudit);
}

function addWords(text: string, before: readonly string[] = []): readonly string[] {
  return [...before, ...text.split(',').map((word) => word.trim().toLowerCase())];
}
