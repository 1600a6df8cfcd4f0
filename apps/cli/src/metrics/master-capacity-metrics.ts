import { Gauge, type Registry } from '@prometheus-io/client';
import type { RunningMaster } from '@reeve/master';
import type { CapacityReport as Capacity } from '@reeve/operations/limits/capacity';

/** Masters report the capacity on Apache ZooKeeper, which knows nothing of it. Reeve's coordinators report their own. */
export function watchCapacity(registry: Registry, master: Pick<RunningMaster, 'readCapacity'>): void {
  let reading: Promise<Capacity | undefined> | undefined;
  const gauge = (
    name: string,
    help: string,
    value: (capacity: Extract<Capacity, { server: 'zookeeper' }>) => number,
  ) => {
    new Gauge({
      name,
      help,
      registers: [registry],
      async collect() {
        reading ??= master.readCapacity().finally(() => {
          reading = undefined;
        });
        const capacity = await reading;
        if (capacity?.server === 'zookeeper' && capacity.isCounted) this.set(value(capacity));
        else this.remove();
      },
    });
  };
  gauge(
    'reeve_zookeeper_capacity_bytes',
    'Usage of Apache ZooKeeper from which new work is refused',
    ({ capacityBytes }) => capacityBytes,
  );
  gauge(
    'reeve_zookeeper_used_bytes',
    "Heap of Apache ZooKeeper that the cluster's tasks take",
    ({ usedBytes }) => usedBytes,
  );
}
