import { quote, usageError } from '@reeve/command/cli-error';
import { duration } from '@reeve/command/input/duration';
import { addQueues } from '@reeve/command/input/names';
import { optionValue } from '@reeve/command/input/option-value';
import { RIGHT_MEANINGS, RIGHTS, type Right } from '@reeve/console/rights';
import { parsePerson } from '../../input/person.ts';
import type { CliCommand } from '../action.ts';

/** `reeve token`: API keys for the HTTP API. */
export function addToken(program: CliCommand): void {
  const token = program
    .command('token')
    .summary('Manage API keys for the HTTP API and web console')
    .description('Manage API keys, their permissions and their expiry.');
  token
    .command('create')
    .description('Create an API key and print it. The key is shown only once.')
    .argument('<name>', 'Name of the key, shown in the audit log')
    .requiredOption('--may <rights>', `Comma-separated permissions: ${RIGHTS.join(', ')}`, parseRights)
    .option('--queue <names>', 'Restrict the key to tasks in these queues', addQueues)
    .option('--expires <duration>', 'Lifetime of the key, such as 90d (default: until revoked)', duration)
    .addHelpText('after', `\nPermissions:\n${describeRights()}\n`)
    .examples('reeve token create ci --may read,submit --queue images --expires 90d')
    .load(async () => (await import('./token-actions.ts')).createToken);
  token
    .command('list')
    .description('List API keys with their permissions and last use.')
    .examples('reeve token list')
    .load(async () => (await import('./token-actions.ts')).listTokens);
  token
    .command('audit')
    .description('Show the latest changes in the audit log. For refusals or a query, use "reeve audit".')
    .examples('reeve token audit')
    .load(async () => (await import('./token-actions.ts')).showAudit);
  token
    .command('revoke')
    .description('Revoke an API key.')
    .argument('<name>', 'Name of the key')
    .examples('reeve token revoke ci')
    .load(async () => (await import('./token-actions.ts')).revokeToken);
  token
    .command('hand-over')
    .description('Give an API key to another person, so that it outlasts the access of its owner.')
    .argument('<name>', 'Name of the key')
    .argument('<person>', 'New owner, such as grace@example.com or sasl:grace', parsePerson)
    .examples('reeve token hand-over ci grace@example.com')
    .load(async () => (await import('./token-actions.ts')).handOverToken);
}

const parseRights = optionValue((text): readonly Right[] =>
  text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')
    .map((word) => {
      const right = RIGHTS.find((one) => one === word);
      if (right === undefined)
        throw usageError(`Unknown permission ${quote(word)}`, `Valid permissions: ${RIGHTS.join(', ')}.`);
      return right;
    }),
);

function describeRights(): string {
  const width = Math.max(...RIGHTS.map((right) => right.length));
  return RIGHTS.map((right) => `  ${right.padEnd(width)}  ${RIGHT_MEANINGS[right]}`).join('\n');
}
