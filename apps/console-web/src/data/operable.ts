import type { Filter } from './address.ts';
import { findLimit } from './session.ts';

/** Narrows a filter to the queues whose tasks the user may change, as the server does. */
export function narrowToOperable(filter: Filter): Filter {
  const limit = findLimit('operate');
  if (limit === undefined) return filter;
  return { ...filter, queue: [filter.queue ?? limit].flat().filter((queue) => limit.includes(queue)) };
}

/** Returns the queues that a filter selects, as an argument for `may`. */
export function listQueues({ queue }: Filter): 'any' | readonly string[] {
  return queue === undefined ? 'any' : [queue].flat();
}
