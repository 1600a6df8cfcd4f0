import { withSettings } from '@reeve/command/settings';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';

const actions = () => import('./weights-actions.ts');

export function addWeights(program: Command, act: Act): void {
  const weights = program
    .command('weights')
    .summary('Set the weights of tenants for fair scheduling')
    .description(
      'Manage fair scheduling. Tenants with waiting tasks share the slots in proportion to their weights. ' +
        'A task names its tenant with --fairness-key.',
    );
  withSettings(
    weights.command('list').description('List the tenants that have a weight. All others have the weight 1.'),
  )
    .addHelpText('after', examples('reeve weights list'))
    .action((_raw, self: Command) => act(self, async (context) => (await actions()).listWeights(context)));
  withSettings(
    weights
      .command('set')
      .description('Set the weight of a tenant. Running tasks continue.')
      .argument('<tenant>', 'Fairness key')
      .argument('<weight>', 'Number from 0.01 to 10000'),
  )
    .addHelpText('after', examples('reeve weights set acme 3'))
    .action((tenant: string, weight: string, _raw, self: Command) =>
      act(self, async (context) => (await actions()).setWeight(context, tenant, weight)),
    );
  withSettings(
    weights.command('remove').description('Restore the default weight of 1.').argument('<tenant>', 'Fairness key'),
  )
    .addHelpText('after', examples('reeve weights remove acme'))
    .action((tenant: string, _raw, self: Command) =>
      act(self, async (context) => (await actions()).removeWeight(context, tenant)),
    );
  withSettings(
    weights.command('shares').description('Show how the running tasks of each queue are divided among tenants.'),
  )
    .addHelpText('after', examples('reeve weights shares'))
    .action((_raw, self: Command) => act(self, async (context) => (await actions()).listShares(context)));
}
