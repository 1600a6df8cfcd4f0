import { Option } from 'commander';
import type { CliCommand } from '../action.ts';

/** `reeve notify`: alert webhooks and signing secrets. */
export function addNotify(program: CliCommand): void {
  const notify = program
    .command('notify')
    .summary('Manage alert webhooks')
    .description(
      'Manage signed webhooks for cluster alerts. A running console delivers them. For the completion of a ' +
        'single task, use "reeve submit --notify URL".',
    );
  notify
    .command('add')
    .description('Add a webhook that is called when a problem on the console overview starts or is resolved.')
    .argument('<name>', 'Webhook name; an existing webhook is replaced')
    .argument('<url>', 'Webhook URL, such as https://hooks.example.com/ops')
    .addOption(new Option('--when <what>', 'Events to send').choices(['problems']).default('problems'))
    .examples('reeve notify add ops https://hooks.example.com/ops --when problems')
    .load(async () => (await import('./notify-actions.ts')).addTarget);
  notify
    .command('list')
    .description('List alert webhooks.')
    .examples('reeve notify list')
    .load(async () => (await import('./notify-actions.ts')).listTargets);
  notify
    .command('remove')
    .description('Remove an alert webhook.')
    .argument('<name>', 'Webhook name')
    .examples('reeve notify remove ops')
    .load(async () => (await import('./notify-actions.ts')).removeTarget);
  notify
    .command('secret')
    .description('Print the secret with which an endpoint verifies webhook signatures (Standard Webhooks format).')
    .argument('[url]', 'URL of the endpoint; its query does not count')
    .option('--new', 'Rotate its secret, or without a URL all secrets; for one day, webhooks are signed with both')
    .examples('reeve notify secret https://example.com/hook', 'reeve notify secret --new')
    .load(async () => (await import('./notify-actions.ts')).showSecret);
}
