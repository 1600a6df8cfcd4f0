import type { TaskSummary, Workflows } from '@reeve/console/answers';
import { PageButton } from '../components/buttons/page-button.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Completeness } from '../components/panels/completeness.tsx';
import { type Column, Rows } from '../components/tables/rows.tsx';
import { countText, durationText, numberText } from '../components/text/format.ts';
import { State } from '../components/text/status.tsx';
import { Copyable, Empty, Time } from '../components/text/text.tsx';
import { type Filter, tasksHref } from '../data/address.ts';
import { useQuery } from '../data/use-query.ts';

type Runs = Workflows['workflows'][number];

/** Workflows with the outcome of their latest run. */
export function WorkflowsPage() {
  const read = useQuery<Workflows>('/workflows');
  if (read.is !== 'ready') return <Pending of={read} />;
  const { workflows } = read.data;
  return (
    <>
      <PageHeader title={workflows.length === 0 ? 'Workflows' : countText(workflows.length, 'workflow')}>
        <PageButton href="/submit?workflow=">Submit workflow</PageButton>
      </PageHeader>
      <Completeness of={read.data} />
      <Rows columns={COLUMNS} rows={workflows} keyOf={({ name }) => name}>
        <Empty title="No workflow runs yet">
          <p>Define the steps in a YAML file and submit it:</p>
          <Copyable text="reeve workflows submit FILE.yaml" />
        </Empty>
      </Rows>
    </>
  );
}

const COLUMNS: readonly Column<Runs>[] = [
  {
    head: 'Workflow',
    is: 'name',
    cell: ({ name, latest: { taskId, error } }) => (
      <>
        <a class="row-link" href={`/tasks/${taskId}`}>
          {name}
        </a>
        {error && <span class="subtext wrapped">{error.message}</span>}
      </>
    ),
  },
  {
    head: 'Latest run',
    cell: ({ latest }) => (
      <>
        <State task={latest} /> <Time at={latest.finishedAt ?? latest.submittedAt} />
      </>
    ),
  },
  {
    head: 'Duration',
    is: 'number',
    cell: ({ latest: { startedAt, finishedAt } }) =>
      startedAt !== undefined && finishedAt !== undefined ? durationText(finishedAt - startedAt) : '–',
  },
  { head: 'All runs', cell: ({ name, runs }) => <StateCounts of={runs} filter={{ handler: `workflow:${name}` }} /> },
  {
    head: 'Actions',
    is: 'actions',
    cell: ({ name }) => (
      <PageButton href={`/handlers/${encodeURIComponent(`workflow:${name}`)}`} label={`View charts: ${name}`}>
        View charts
      </PageButton>
    ),
  },
];

interface Props {
  readonly of: Readonly<Partial<Record<TaskSummary['state'], number>>>;
  /** The filter that selects the counted tasks. */
  readonly filter: Filter;
}

/** Task counts by state, each linking to the tasks. */
function StateCounts({ of, filter }: Props) {
  return (
    <ul class="tags counts">
      {Object.entries(of).map(([state, tasks]) => (
        <li key={state}>
          <a href={tasksHref({ state, ...filter })} class={state === 'failed' ? 'danger' : undefined}>
            {numberText(tasks)} {state}
          </a>
        </li>
      ))}
    </ul>
  );
}
