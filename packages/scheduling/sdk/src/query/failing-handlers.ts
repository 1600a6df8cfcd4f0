import type { Coordination, RequestOptions } from '@reeve/client';
import { readHandlerFailures } from '@reeve/task-store';
import { type FailingHandler, findFailingHandlers, type Layout } from '@reeve/tasks';
import { readFailureRates } from './limits.ts';

/** Returns the handlers that exceed their maximum failure rate, worst first. */
export async function readFailingHandlers(
  client: Coordination,
  layout: Layout,
  request: RequestOptions,
): Promise<readonly FailingHandler[]> {
  const failures = await readHandlerFailures(client, layout, request);
  if (failures.length === 0) return [];
  return findFailingHandlers(failures, await readFailureRates(client, layout, request), Date.now());
}
