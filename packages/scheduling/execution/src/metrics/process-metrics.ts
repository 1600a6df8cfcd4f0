import { AggregatorRegistry, type MetricObject, type Registry } from 'prom-client';

/** Figures of the workers of this program that are there. */
const living = new Set<Registry>();
/** What those have counted that have left: counters never go back. */
let past: readonly MetricObject[] = [];

/** Adds the figures of a worker to those of its program. */
export function addToProgram(registry: Registry): void {
  living.add(registry);
}

/** A worker has left: what it has counted stays, how it stands does not. Idempotent. */
export async function leaveProgram(registry: Registry): Promise<void> {
  const told = await registry.getMetricsAsJSON();
  if (!living.delete(registry)) return;
  const counted = told.filter(({ type }) => String(type) !== 'gauge');
  past = AggregatorRegistry.aggregate([past, counted]).getMetricsAsArray();
}

/** The figures of all workers of this program as text. They have the same names: each is told once, as their sum. */
export async function programMetrics(): Promise<string> {
  // Both of one moment: whoever leaves meanwhile is not to count twice.
  const before = past;
  const told = await Promise.all([...living].map((registry) => registry.getMetricsAsJSON()));
  return AggregatorRegistry.aggregate([before, ...told]).metrics();
}
