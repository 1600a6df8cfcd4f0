import { withSettings } from '@reeve/command/settings';
import { type Command, Option } from 'commander';
import { type Act, examples } from '../action.ts';
import type { RawSecret } from './notify-actions.ts';

/** `reeve notify`: alert webhooks and signing secrets. */
export function addNotify(program: Command, act: Act): void {
  const notify = program
    .command('notify')
    .summary('Manage alert webhooks')
    .description(
      'Manage signed webhooks for cluster alerts. A running console delivers them. For the completion of a ' +
        'single task, use "reeve submit --notify URL".',
    );
  const add = notify
    .command('add')
    .description('Add a webhook that is called when a problem on the console overview starts or is resolved.')
    .argument('<name>', 'Webhook name; an existing webhook is replaced')
    .argument('<url>', 'Webhook URL, such as https://hooks.example.com/ops')
    .addOption(new Option('--when <what>', 'Events to send').choices(['problems']).default('problems'));
  withSettings(add)
    .addHelpText('after', examples('reeve notify add ops https://hooks.example.com/ops --when problems'))
    .action((name: string, url: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./notify-actions.ts')).addTarget(context, name, url)),
    );
  withSettings(notify.command('list').description('List alert webhooks.'))
    .addHelpText('after', examples('reeve notify list'))
    .action((_raw, self: Command) =>
      act(self, async (context) => (await import('./notify-actions.ts')).listTargets(context)),
    );
  withSettings(notify.command('remove').description('Remove an alert webhook.').argument('<name>', 'Webhook name'))
    .addHelpText('after', examples('reeve notify remove ops'))
    .action((name: string, _raw, self: Command) =>
      act(self, async (context) => (await import('./notify-actions.ts')).removeTarget(context, name)),
    );
  const secret = notify
    .command('secret')
    .description('Print the secret with which an endpoint verifies webhook signatures (Standard Webhooks format).')
    .argument('[url]', 'URL of the endpoint; its query does not count')
    .option('--new', 'Rotate its secret, or without a URL all secrets; for one day, webhooks are signed with both');
  withSettings(secret)
    .addHelpText('after', examples('reeve notify secret https://example.com/hook', 'reeve notify secret --new'))
    .action((url: string | undefined, raw: RawSecret, self: Command) =>
      act(self, async (context) => (await import('./notify-actions.ts')).showSecret(context, url, raw)),
    );
}
