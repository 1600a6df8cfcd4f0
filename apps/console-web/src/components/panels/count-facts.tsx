import type { TaskCounts } from '@reeve/console/run-answers';
import { type Filter, tasksHref, toQuery } from '../../data/address.ts';
import { useQuery } from '../../data/use-query.ts';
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
  const { data } = useQuery<TaskCounts>(`/tasks/counts?${toQuery(filter)}`);
  const link = (tab: Filter, tasks = 0) => (
    <a href={tasksHref({ ...tab, ...filter })}>{data === undefined ? '–' : <Count of={tasks} />}</a>
  );
  return [
    ['Running', link({ state: 'running' }, data?.states.running)],
    ...PHASES.map(([phase, label]): Fact => [label, link({ phase }, data?.phases[phase])]),
    ['Awaiting signal', data?.awaitingSignal ? link({ awaitingSignal: '*' }, data.awaitingSignal) : undefined],
  ];
}
