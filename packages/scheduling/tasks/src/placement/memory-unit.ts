// The console's pages bundle this module, so it imports only types.
import type { Resources } from '../records/task.ts';

/** A smaller `memory` without a unit was meant in GiB. */
export const BARE_MEMORY_MIN = 256;
/** A larger `memory` without a unit was meant in bytes. */
export const BARE_MEMORY_MAX = 32 * 1024 * 1024;

/** Converts parsed amounts back to a form that `parseGivenResources` accepts. */
export function toGivenResources(resources: Resources): Readonly<Record<string, number | string>> {
  const { memory = BARE_MEMORY_MIN } = resources;
  return memory < BARE_MEMORY_MIN || memory > BARE_MEMORY_MAX ? { ...resources, memory: `${memory}M` } : resources;
}
