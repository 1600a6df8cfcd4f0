import type { TaskCounts } from '@reeve/console/run-answers';
import { type Tab, Tabs } from '../components/layout/tabs.tsx';
import { StatusIcon } from '../components/text/status.tsx';
import { type Filter, tasksHref, toQuery } from '../data/address.ts';
import { countOf, statusFilter, TASK_STATUSES, type TaskStatus } from '../data/task-status.ts';
import { useQuery } from '../data/use-query.ts';

/** These tabs appear only when they have tasks. */
const RARE: readonly TaskStatus[] = ['lost', 'expired'];

/** Returns the status whose tab shows exactly the filter's states, if there is one. */
export function currentTab({ state, phase }: Filter): TaskStatus | undefined {
  const conditions = JSON.stringify({ state, phase });
  return TASK_STATUSES.find((status) => JSON.stringify(statusFilter(status)) === conditions);
}

/** One tab per status, with the number of its tasks that match the rest of the filter. */
export function StatusTabs({ filter }: { readonly filter: Filter }) {
  const { state, phase, awaitingSignal, ...rest } = filter;
  const read = useQuery<TaskCounts>(`/tasks/counts?${toQuery({ ...rest, archived: 'true' })}`);
  const counts = read.is === 'ready' ? read.data : undefined;
  const current = currentTab(filter);
  const statuses = TASK_STATUSES.filter(
    (status) => !RARE.includes(status) || status === current || (counts !== undefined && countOf(counts, status) > 0),
  );
  const tabs = statuses.map(
    (status): Tab => ({
      href: tasksHref({ ...rest, ...statusFilter(status) }),
      label: (
        <>
          <StatusIcon is={status} />
          {status.charAt(0).toUpperCase() + status.slice(1)}
        </>
      ),
      isCurrent: status === current,
      count: counts && countOf(counts, status),
      isPartial: counts?.partialStates?.some((one) => one === status),
    }),
  );
  const isAnyState = (state ?? phase) === undefined;
  if (awaitingSignal !== undefined || (counts?.awaitingSignal ?? 0) > 0) {
    tabs.splice(statuses.indexOf('sleeping') + 1, 0, {
      href: tasksHref({ ...rest, awaitingSignal: '*' }),
      label: (
        <>
          <StatusIcon is="signal" />
          Awaiting signal
        </>
      ),
      isCurrent: isAnyState && awaitingSignal !== undefined,
      count: counts?.awaitingSignal,
    });
  }
  const isPartial = counts?.partialStates !== undefined;
  const all = {
    href: tasksHref(rest),
    label: 'All',
    isCurrent: isAnyState && awaitingSignal === undefined,
    count: counts?.tasks,
    isPartial,
  };
  return (
    <>
      <Tabs label="Task status" tabs={[all, ...tabs]} />
      {isPartial && <p class="detail">Counts with + may leave out archived tasks.</p>}
    </>
  );
}
