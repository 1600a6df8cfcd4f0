import { duration } from '@reeve/command/input/duration';
import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { addTag } from '../../input/pairs.ts';
import { type Act, examples } from '../action.ts';
import type { EmitFlags } from './events-actions.ts';

const actions = () => import('./events-actions.ts');

export function addEvents(program: Command, act: Act): void {
  const events = program
    .command('events')
    .summary('Emit events, and manage their subscriptions')
    .description(
      'Emit events, and manage their subscriptions. A worker subscribes each handler that has the option "on".',
    );
  withSettings(events.command('list').description('List the subscriptions of handlers to events.'))
    .addHelpText('after', examples('reeve events list'))
    .action((_raw, self: Command) => act(self, async (context) => (await actions()).listSubscriptions(context)));
  withSettings(
    events
      .command('emit')
      .description('Create one task for each subscriber of an event, all or none.')
      .argument('<event>', 'Event name')
      .option('--payload <json>', 'JSON payload, @file, or - for standard input')
      .option('--id <id>', 'Id of this emit; repeating it creates no task')
      .option('--id-for <duration>', 'How long the id is remembered at least (default: 24h)', duration)
      .option('--tag <name=value>', 'Searchable tag, such as customer=42 (can be repeated)', addTag)
      .option('--fairness-key <tenant>', 'Tenant for fair scheduling')
      .option('--encryption-key-id <id>', 'Key that encrypts the tasks (default: $REEVE_ENCRYPTION_KEY_ID)'),
  )
    .addHelpText('after', examples(`reeve events emit user.signed-up --payload '{"email": "ann@example.com"}' --id 42`))
    .action((event: string, flags: EmitFlags, self: Command) =>
      act(self, async (context) => (await actions()).emitEvent(context, event, flags)),
    );
  withSettings(
    events
      .command('unsubscribe')
      .description('Remove a subscription that no connected worker offers. Its tasks stay.')
      .argument('<event>', 'Event name')
      .argument('<handler>', 'Handler name'),
  )
    .addHelpText('after', examples('reeve events unsubscribe user.signed-up welcome'))
    .action((event: string, handler: string, _raw, self: Command) =>
      act(self, async (context) => (await actions()).unsubscribe(context, event, handler)),
    );
}
