import type { TaskCounts } from '@reeve/console/run-answers';
import { numberText } from '../components/text/format.ts';
import { type Filter, tasksHref, toQuery } from '../data/address.ts';
import { useQuery } from '../data/use-query.ts';

/** Returns a link to the matching tasks with counts by state, or `undefined` when there are none. */
export function useLinkedTasks(filter: Filter) {
  const read = useQuery<TaskCounts>(`/tasks/counts?archived=true&${toQuery(filter)}`);
  if (read.is !== 'ready' || read.data.tasks === 0) return undefined;
  const states = Object.entries(read.data.states)
    .filter(([, tasks]) => tasks > 0)
    .map(([state, tasks]) => `${numberText(tasks)} ${state}`);
  return <a href={tasksHref(filter)}>{states.join(', ')}</a>;
}
