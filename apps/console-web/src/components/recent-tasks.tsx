import type { TaskPage, TaskSummary } from '@reeve/console/answers';
import { type Filter, tasksHref, toQuery } from '../data/address.ts';
import { useQuery } from '../data/use-query.ts';
import { durationText } from './format.ts';
import { HandlerLink, QueueLink } from './name-links.tsx';
import { Pending } from './pending.tsx';
import { type Column, Rows } from './rows.tsx';
import { Section } from './section.tsx';
import { State } from './status.tsx';
import { Empty, Time } from './text.tsx';

const TASKS_SHOWN = 10;

const COLUMNS: readonly Column<TaskSummary>[] = [
  {
    head: 'Task',
    is: 'name',
    cell: ({ taskId }) => (
      <a class="row-link" href={`/tasks/${taskId}`} title={taskId}>
        <code>{taskId.slice(-8)}</code>
      </a>
    ),
  },
  { head: 'Status', cell: (task) => <State task={task} /> },
  { head: 'Handler', cell: renderWork },
  { head: 'Queue', cell: ({ spec }) => spec && <QueueLink name={spec.queue} /> },
  { head: 'Submitted', is: 'number', cell: ({ submittedAt }) => <Time at={submittedAt} /> },
  {
    head: 'Duration',
    is: 'number',
    cell: ({ startedAt, finishedAt }) => (startedAt && finishedAt ? durationText(finishedAt - startedAt) : '–'),
  },
];

function renderWork({ spec, error }: TaskSummary) {
  return (
    <>
      {spec && (spec.work.kind === 'handler' ? <HandlerLink name={spec.work.handler} /> : `$ ${spec.work.argv[0]}`)}
      {error && <span class="subtext wrapped">{error.message}</span>}
    </>
  );
}

/** The newest tasks that match a filter, with a link to all of them. */
export function RecentTasks({ filter, title = 'Recent tasks' }: { readonly filter: Filter; readonly title?: string }) {
  const { data, loadError } = useQuery<TaskPage>(`/tasks?${toQuery(filter)}&limit=${TASKS_SHOWN}`);
  const all = (
    <a href={tasksHref(filter)} aria-label={`View all: ${title}`}>
      View all
    </a>
  );
  return (
    <Section title={title} actions={data?.tasks.length !== 0 && all}>
      {data === undefined && <Pending error={loadError} />}
      {data?.tasks.length === 0 && <Empty title="No tasks" />}
      {data && data.tasks.length > 0 && <Rows columns={COLUMNS} rows={data.tasks} keyOf={({ taskId }) => taskId} />}
    </Section>
  );
}
