import { duration } from '@reeve/command/input/duration';
import { addTag } from '../../input/pairs.ts';
import type { CliCommand } from '../action.ts';

const actions = () => import('./events-actions.ts');

export function addEvents(program: CliCommand): void {
  const events = program
    .command('events')
    .summary('Emit events, and manage their subscriptions')
    .description(
      'Emit events, and manage their subscriptions. A worker subscribes each handler that has the option "on".',
    );
  events
    .command('list')
    .description('List the subscriptions of handlers to events.')
    .examples('reeve events list')
    .load(async () => (await actions()).listSubscriptions);
  events
    .command('emit')
    .description('Create one task for each subscriber of an event, all or none.')
    .argument('<event>', 'Event name')
    .option('--payload <json>', 'JSON payload, @file, or - for standard input')
    .option('--id <id>', 'Id of this emit; repeating it creates no task')
    .option('--id-for <duration>', 'How long the id is remembered at least (default: 24h)', duration)
    .option('--tag <name=value>', 'Searchable tag, such as customer=42 (can be repeated)', addTag)
    .option('--fairness-key <tenant>', 'Tenant for fair scheduling')
    .option('--encryption-key-id <id>', 'Key that encrypts the tasks (default: $REEVE_ENCRYPTION_KEY_ID)')
    .examples(`reeve events emit user.signed-up --payload '{"email": "ann@example.com"}' --id 42`)
    .load(async () => (await actions()).emitEvent);
  events
    .command('unsubscribe')
    .description('Remove a subscription that no connected worker offers. Its tasks stay.')
    .argument('<event>', 'Event name')
    .argument('<handler>', 'Handler name')
    .examples('reeve events unsubscribe user.signed-up welcome')
    .load(async () => (await actions()).unsubscribe);
}
