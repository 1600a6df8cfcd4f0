import type { Attempt, Violation } from '../history.ts';
import { groupBy } from './groups.ts';
import { isFanOut, type Task } from './task.ts';

/** Each shard or host has one result, which is that of the whole, and its attempts ran as that shard or on that host. */
export function* checkFanOuts(
  tasks: ReadonlyMap<string, Task>,
  attempts: ReadonlyMap<string, readonly Attempt[]>,
): Generator<Violation> {
  const children = groupBy(tasks.values(), ({ spec }): string | undefined => spec.parent);
  for (const parent of [...tasks.values()].filter(isFanOut)) {
    const fail = (message: string): Violation => ({ rule: 'fan-out', taskId: parent.id, message });
    const parts = groupBy(children.get(parent.id) ?? [], ({ spec }) => spec.tags?.item);
    const { outcome, result = [] } = parent.runs.at(-1)?.status ?? {};
    const listed = new Map(Object.entries(result as Record<string, string | { outcome: string; result?: string }>));
    for (const [name, own] of parts) {
      const statuses = own.flatMap(({ runs }) => runs.map(({ status }) => status));
      const results = statuses.filter((status) => status?.outcome === 'succeeded').map((status) => status?.result);
      // A retry runs a part again if retention has deleted its task.
      if (results.length > 1 && !own.some(({ isDeleted }) => isDeleted))
        yield fail(`part ${name} has ${results.length} results`);
      const isMisplaced = ({ shard, process }: Attempt) => `${shard ?? process}` !== name;
      if (own.some(({ id }) => attempts.get(id)?.some(isMisplaced))) yield fail(`part ${name} ran as another part`);
    }
    if (outcome !== 'succeeded') continue;
    const count = [...parts.values()][0]?.[0]?.spec.shard?.count ?? listed.size;
    if (listed.size !== count || count === 0) yield fail(`succeeded with ${listed.size} of ${count} results`);
    for (const [name, entry] of listed) {
      if (typeof entry === 'object' && entry?.outcome === 'skipped') continue;
      const value = typeof entry === 'object' ? entry?.result : entry;
      const isOwn = parts.get(name)?.some(({ runs }) => runs[0]?.status?.result === value);
      if (value === undefined || isOwn !== true)
        yield fail(`lists "${value}" for part ${name}, which is not its result`);
    }
  }
}
