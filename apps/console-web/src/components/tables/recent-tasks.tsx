import type { TaskPage } from '@reeve/console/answers';
import { type Filter, tasksHref, toQuery } from '../../data/address.ts';
import { useQuery } from '../../data/use-query.ts';
import { Pending } from '../layout/pending.tsx';
import { Section } from '../layout/section.tsx';
import { Empty } from '../text/text.tsx';
import { TaskTable } from './task-table.tsx';

const TASKS_SHOWN = 10;

/** The newest tasks that match a filter, with a link to all of them. */
export function RecentTasks({ filter, title = 'Recent tasks' }: { readonly filter: Filter; readonly title?: string }) {
  const read = useQuery<TaskPage>(`/tasks?${toQuery(filter)}&limit=${TASKS_SHOWN}`);
  const all = (
    <a href={tasksHref(filter)} aria-label={`View all: ${title}`}>
      View all
    </a>
  );
  return (
    <Section title={title} actions={(read.is !== 'ready' || read.data.tasks.length > 0) && all}>
      {read.is !== 'ready' ? (
        <Pending of={read} />
      ) : read.data.tasks.length === 0 ? (
        <Empty title="No tasks" />
      ) : (
        <TaskTable tasks={read.data.tasks} filter={filter} />
      )}
    </Section>
  );
}
