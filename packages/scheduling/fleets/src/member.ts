import type { PlannedWorker, WorkerProcess } from './fleet.ts';

/** A planned fleet worker and its observed state. */
export interface Member extends PlannedWorker {
  readonly host: string;
  /** The agent's report. Undefined before the first report and while the agent is offline. */
  readonly running: WorkerProcess | undefined;
  /** The number of assigned tasks. Undefined while the worker is not registered. */
  readonly tasks: number | undefined;
}

export function isFailing({ running }: Member): boolean {
  return running?.phase === 'failing';
}

/** While its agent is offline, a worker counts as healthy if it is registered. */
export function isHealthy({ running, tasks }: Member): boolean {
  return running === undefined ? tasks !== undefined : running.phase === 'healthy';
}

/**
 * Sorts members by how much they are worth keeping: healthy ones first, then those running at-most-once tasks, then the
 * busiest. Ties put members on crowded hosts last, so that the remaining ones are spread out.
 *
 * @param others members that stay in any case
 */
export function sortByKeepPriority(members: readonly Member[], others: readonly Member[] = []): readonly Member[] {
  const onHost = new Map<string, number>();
  const place = ({ host }: Member) => {
    const before = onHost.get(host) ?? 0;
    onHost.set(host, before + 1);
    return before;
  };
  for (const other of others) place(other);
  const placed = members.toSorted(leastToLoseLast).map((member) => ({ member, at: place(member) }));
  return placed.toSorted((a, b) => leastToLoseLast(a.member, b.member) || a.at - b.at).map(({ member }) => member);
}

function leastToLoseLast(a: Member, b: Member): number {
  return (
    Number(isHealthy(b)) - Number(isHealthy(a)) ||
    atMostOnceRank(b) - atMostOnceRank(a) ||
    (b.tasks ?? 0) - (a.tasks ?? 0)
  );
}

function atMostOnceRank({ running }: Member): number {
  return running?.once === 'running' ? 1 : 0;
}
