import { formatMebibytes } from '@reeve/base';
import { MEBIBYTE } from '@reeve/base/units';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withClient, withoutNamespace } from '@reeve/command/context';
import { memoryWithin } from '@reeve/command/input/memory';
import type { CapacityReport } from '@reeve/operations/limits/capacity';
import type { CliCommand } from '../action.ts';

interface RawCapacity {
  readonly set?: number;
}

export function addCoordinatorCapacity(coordinator: CliCommand): void {
  coordinator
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
    )
    .examples('reeve coordinator capacity', 'reeve coordinator capacity --set 2G')
    .run(showCapacity);
}

async function showCapacity(context: Context, { set }: RawCapacity): Promise<void> {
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
}

function formatCapacity(capacity: CapacityReport): string {
  const total = `Capacity: ${formatMebibytes(capacity.capacityBytes)}`;
  if (capacity.server === 'reeve') return total;
  if (capacity.isCounted) return `${total}, of which ${formatMebibytes(capacity.usedBytes)} are used`;
  return `${total}, but ZooKeeper does not count this namespace. Start a master that may create znodes below /zookeeper/quota.`;
}
