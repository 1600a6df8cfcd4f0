import type { CliCommand } from '../action.ts';

const actions = () => import('./weights-actions.ts');

export function addWeights(program: CliCommand): void {
  const weights = program
    .command('weights')
    .summary('Set the weights of tenants for fair scheduling')
    .description(
      'Manage fair scheduling. Tenants with waiting tasks share the slots in proportion to their weights. ' +
        'A task names its tenant with --fairness-key.',
    );
  weights
    .command('list')
    .description('List the tenants that have a weight. All others have the weight 1.')
    .examples('reeve weights list')
    .load(async () => (await actions()).listWeights);
  weights
    .command('set')
    .description('Set the weight of a tenant. Running tasks continue.')
    .argument('<tenant>', 'Fairness key')
    .argument('<weight>', 'Number from 0.01 to 10000')
    .examples('reeve weights set acme 3')
    .load(async () => (await actions()).setWeight);
  weights
    .command('remove')
    .description('Restore the default weight of 1.')
    .argument('<tenant>', 'Fairness key')
    .examples('reeve weights remove acme')
    .load(async () => (await actions()).removeWeight);
  weights
    .command('shares')
    .description('Show how the running tasks of each queue are divided among tenants.')
    .examples('reeve weights shares')
    .load(async () => (await actions()).listShares);
}
