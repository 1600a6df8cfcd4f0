import { type Command, Option } from 'commander';
import { withSettings } from '../../settings.ts';
import { type Act, examples } from '../action.ts';
import type { RawSecret } from './notify-actions.ts';

/** `reeve notify …`: who is told of problems, and by which secret they know the sender. */
export function addNotify(program: Command, act: Act): void {
  const notify = program
    .command('notify')
    .summary('tell others of problems, by webhooks')
    .description(
      'Tells others of problems, by signed webhooks that consoles deliver. Of a single task they are told by "reeve submit --notify URL".',
    );
  const add = notify
    .command('add')
    .description('Tells an address when a problem of the front page of the console begins, and when it is over.')
    .argument('<name>', 'whom it belongs to; one that is known gets the new address')
    .argument('<url>', 'such as https://hooks.example.com/ops')
    .addOption(new Option('--when <what>', 'of what').choices(['problems']).default('problems'));
  withSettings(add)
    .addHelpText('after', examples('reeve notify add ops https://hooks.example.com/ops --when problems'))
    .action((name: string, url: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./notify-actions.ts')).addTarget(context, name, url)),
    );
  withSettings(notify.command('list').description('Lists who is told of problems.'))
    .addHelpText('after', examples('reeve notify list'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./notify-actions.ts')).listTargets(context)),
    );
  withSettings(notify.command('remove').description('Tells somebody nothing more.').argument('<name>', 'who'))
    .addHelpText('after', examples('reeve notify remove ops'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./notify-actions.ts')).removeTarget(context, name)),
    );
  const secret = notify
    .command('secret')
    .description('Prints the secret by which receivers check signatures, as Standard Webhooks have it.')
    .option('--new', 'make another one; for a day, messages are signed with both');
  withSettings(secret)
    .addHelpText('after', examples('reeve notify secret', 'reeve notify secret --new'))
    .action((raw: RawSecret, self: Command) =>
      act(self, async (context) => (await import('./notify-actions.ts')).showSecret(context, raw)),
    );
}
