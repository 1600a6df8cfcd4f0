import { type Metric, type MetricObject, Registry } from '@prometheus-io/client';
import { ReeveRegistry } from './reeve-registry.ts';

/** A sum visits all earlier counters, so those of stopped workers are summed in groups. */
const UNSUMMED_WORKERS_MAX = 50;

/** The registries of the running workers in this process. */
const live = new Set<Registry>();
/** The counters of stopped workers, which are kept because counters must not decrease. */
let retired: readonly (readonly MetricObject[])[] = [];

export function registerWorkerMetrics(registry: Registry): void {
  live.add(registry);
}

/** Keeps the counters of a stopped worker and drops its gauges. Idempotent. */
export async function retireWorkerMetrics(registry: Registry): Promise<void> {
  const metrics = await registry.getMetricsAsJSON();
  if (!live.delete(registry)) return;
  const counted = metrics.filter(({ type }) => String(type) !== 'gauge');
  const all = [...retired, counted];
  retired = all.length > UNSUMMED_WORKERS_MAX ? [Registry.aggregate(all).getMetricsAsArray()] : all;
}

/** The metrics of all workers in this process, summed, in Prometheus text format. */
export async function processMetrics(): Promise<string> {
  // Captured together with `live`, so that a worker that stops meanwhile is not counted twice.
  const before = retired;
  const metrics = await Promise.all([...live].map((registry) => registry.getMetricsAsJSON()));
  const merged = new ReeveRegistry();
  for (const metric of Registry.aggregate([...before, ...metrics]).getMetricsAsArray())
    merged.registerMetric(metric as unknown as Metric);
  return merged.metrics();
}
