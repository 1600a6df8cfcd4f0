import type { TaskGroups } from '@reeve/console/answers';
import { tasksHref, toQuery } from '../data/address.ts';
import { useQuery } from '../data/use-query.ts';
import { numberText } from './format.ts';

/** Selects a task's children or reruns. */
export type RelatedTasksFilter = { readonly parent: string } | { readonly retryOf: string };

/** Returns a link to the matching tasks with counts by state, or `undefined` when there are none. */
export function useLinkedTasks(filter: RelatedTasksFilter) {
  const { data } = useQuery<TaskGroups>(`/tasks/groups?by=state&${toQuery(filter)}`);
  if (data === undefined || data.tasks === 0) return undefined;
  const states = data.groups.map(({ state, tasks }) => `${numberText(tasks)} ${state}`);
  return <a href={tasksHref(filter)}>{states.join(', ')}</a>;
}
