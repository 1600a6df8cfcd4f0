import { formatMebibytes } from '@reeve/base';
import { MEBIBYTE } from '@reeve/base/units';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withClient, withoutNamespace } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { memoryWithin } from '@reeve/command/input/memory';
import { withSettings } from '@reeve/command/settings';
import type { CapacityReport } from '@reeve/operations/limits/capacity';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';

interface RawCapacity {
  readonly set?: number;
}

export function addCoordinatorCapacity(coordinator: Command, act: Act): void {
  const command = coordinator
    .command('capacity')
    .summary('Show the capacity, or set it on Apache ZooKeeper')
    .description(
      'Show how much the cluster may store before it refuses new work. On Apache ZooKeeper, also show how much it ' +
        "stores. The default there is 400M, which fits ZooKeeper's default heap.",
    )
    .option(
      '--set <size>',
      'New capacity on Apache ZooKeeper; at most 80% of its heap, less 360M',
      memoryWithin({ min: 16, max: 2 ** 20 }),
    );
  withSettings(command)
    .addHelpText('after', examples('reeve coordinator capacity', 'reeve coordinator capacity --set 2G'))
    .action((raw: RawCapacity, self: Command) => act(self, (context) => showCapacity(context, raw)));
}

async function showCapacity(context: Context, { set }: RawCapacity): Promise<ExitCode> {
  const { resolveCapacity } = await import('@reeve/operations/limits/capacity');
  const setBytes = set && set * MEBIBYTE;
  // The setting gets its ACL from the roles of the cluster's root.
  const scope = set === undefined ? context : withoutNamespace(context);
  const capacity = await withClient(scope, (client) => resolveCapacity(client, context.settings.place, { setBytes }));
  if (set !== undefined && capacity.server === 'reeve')
    throw usageError(
      '--set applies only to Apache ZooKeeper',
      "The capacity of Reeve's coordinators follows from their --memory-limit.",
    );
  await context.output.show(capacity, () => formatCapacity(capacity));
  return EXIT_CODES.ok;
}

function formatCapacity(capacity: CapacityReport): string {
  const total = `Capacity: ${formatMebibytes(capacity.capacityBytes)}`;
  if (capacity.server === 'reeve') return total;
  if (capacity.isCounted) return `${total}, of which ${formatMebibytes(capacity.usedBytes)} are used`;
  return `${total}, but ZooKeeper does not count this namespace. Start a master that may create znodes below /zookeeper/quota.`;
}
