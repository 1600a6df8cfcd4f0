import type { Commit, Violation } from '../history.ts';
import type { Ledger } from './ledger.ts';

export const COUNTS_PATH = '/reeve/counts';

/** Once the cluster is idle, the published counts must equal the tasks that exist. */
export function checkCounts({ tasks, unfinished }: Ledger, commits: readonly Commit[]): Violation[] {
  if (unfinished.size > 0) return [];
  const record = commits.flatMap(({ changes }) => changes).findLast(({ path }) => path === COUNTS_PATH)?.data;
  const { queues = [] } = (record ?? {}) as { queues?: [string, Record<string, number>][] };
  const surplus = new Map(
    queues.flatMap(([queue, tally]) =>
      Object.entries(tally).map(([state, count]) => [`${state} tasks in ${queue}`, count]),
    ),
  );
  for (const { spec, runs, isDeleted } of tasks.values()) {
    const group = `${runs.at(-1)?.status?.outcome} tasks in ${spec.queue ?? 'default'}`;
    if (!isDeleted) surplus.set(group, (surplus.get(group) ?? 0) - 1);
  }
  return [...surplus]
    .filter(([, error]) => error !== 0)
    .map(([group, error]) => ({ rule: 'counts', message: `the count of ${group} is off by ${error}` }));
}
