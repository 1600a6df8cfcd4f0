import { RIGHT_MEANINGS, RIGHTS, type Right } from '@reeve/console/rights';
import type { Command } from 'commander';
import { usageError } from '../../cli-error.ts';
import { duration } from '../../input/duration.ts';
import { addQueues } from '../../input/names.ts';
import { optionValue } from '../../input/option-value.ts';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { RawToken } from './token-actions.ts';

/** `reeve token …`: keys for programs that use the HTTP API. */
export function addToken(program: Command, act: Act): void {
  const token = program
    .command('token')
    .summary('keys for the HTTP API and the web console')
    .description('Keys for programs that use the HTTP API: what each allows, and until when.');
  const create = token
    .command('create')
    .description('Makes a key and prints it. Nobody can find it out later.')
    .argument('<name>', 'whose key it is, for those who ask later')
    .requiredOption('--may <rights>', `what it allows, with commas between them: ${RIGHTS.join(', ')}`, rightsIn)
    .option('--queue <names>', 'only tasks of these queues', addQueues)
    .option('--expires <duration>', 'how long it holds, such as 90d (default: until it is revoked)', duration);
  withSettings(create)
    .addHelpText('after', `\nRights:\n${meanings()}\n`)
    .addHelpText('after', examples('reeve token create ci --may read,submit --queue images --expires 90d'))
    .action((name: string, raw: RawToken, self: Command) =>
      act(self, async (context) => (await import('./token-actions.ts')).createToken(context, name, raw)),
    );
  withSettings(token.command('list').description('Lists the keys, what they allow, and when each was used last.'))
    .addHelpText('after', examples('reeve token list'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./token-actions.ts')).listTokens(context)),
    );
  withSettings(token.command('audit').description('Lists who has changed what over HTTP, the newest first.'))
    .addHelpText('after', examples('reeve token audit'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./token-actions.ts')).showAudit(context)),
    );
  withSettings(token.command('revoke').description('Lets nobody in by a key any more.').argument('<name>', 'its name'))
    .addHelpText('after', examples('reeve token revoke ci'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./token-actions.ts')).revokeToken(context, name)),
    );
}

const rightsIn = optionValue((text): readonly Right[] =>
  text
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')
    .map((word) => {
      const right = RIGHTS.find((one) => one === word);
      if (right === undefined) throw usageError(`"${word}" is no right`, `Rights are ${RIGHTS.join(', ')}.`);
      return right;
    }),
);

function meanings(): string {
  const width = Math.max(...RIGHTS.map((right) => right.length));
  return RIGHTS.map((right) => `  ${right.padEnd(width)}  ${RIGHT_MEANINGS[right]}`).join('\n');
}
