import type { TaskCounts } from '@reeve/console/run-answers';
import { type Filter, tasksHref, toQuery } from '../../data/address.ts';
import { useQuery } from '../../data/use-query.ts';
import { renderKnown } from '../layout/pending.tsx';
import { Count } from '../text/text.tsx';
import type { Fact } from './facts.tsx';

const PHASES = [
  ['ready', 'Ready'],
  ['delayed', 'Delayed'],
  ['retrying', 'Retrying'],
  ['sleeping', 'Sleeping'],
] as const;

/** Returns the numbers of unfinished tasks that match a filter, each linking to its tasks. */
export function useUnfinishedFacts(filter: Filter): readonly Fact[] {
  const read = useQuery<TaskCounts>(`/tasks/counts?${toQuery(filter)}`);
  const link = (tab: Filter, count: (counts: TaskCounts) => number) => (
    <a href={tasksHref({ ...tab, ...filter })}>
      {renderKnown(read, (counts) => (
        <Count of={count(counts)} />
      ))}
    </a>
  );
  const awaiting = read.is === 'ready' ? read.data.awaitingSignal : undefined;
  return [
    ['Running', link({ state: 'running' }, ({ states }) => states.running)],
    ...PHASES.map(([phase, label]): Fact => [label, link({ phase }, ({ phases }) => phases[phase])]),
    ['Awaiting signal', awaiting ? link({ awaitingSignal: '*' }, () => awaiting) : undefined],
  ];
}
