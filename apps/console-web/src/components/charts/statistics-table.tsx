import type { Statistics, StatisticsSummary } from '@reeve/console/statistics-answers';
import type { ComponentChildren } from 'preact';
import { type Filter, tasksHref } from '../../data/address.ts';
import type { Read } from '../../data/use-query.ts';
import { renderKnown } from '../layout/pending.tsx';
import { Section } from '../layout/section.tsx';
import { type Column, LongRows } from '../tables/rows.tsx';
import { HandlerLink, QueueLink } from '../text/name-links.tsx';
import { Count } from '../text/text.tsx';
import { formatFailureRate, formatValue } from './chart-data.ts';
import { useRange } from './statistics.tsx';

type Group = Statistics['groups'][number];
type Grouping = 'queue' | 'handler';

const NO_TASKS: StatisticsSummary = { submitted: 0, succeeded: 0, failed: 0, cancelled: 0 };

/** Returns the columns with the totals of each queue or handler. @param filter the filter of the page */
export function useSummaryColumns(
  statistics: Read<Statistics>,
  by: Grouping,
  filter: Filter = {},
): readonly Column<Pick<Group, Grouping>>[] {
  const range = useRange();
  const groups = new Map(statistics.is === 'ready' ? statistics.data.groups.map((one) => [one[by], one]) : []);
  const column = (head: string, render: (totals: StatisticsSummary, name?: string) => ComponentChildren) => ({
    head,
    is: 'number' as const,
    cell: ({ [by]: name }: Pick<Group, Grouping>) =>
      renderKnown(statistics, () => render(groups.get(name) ?? NO_TASKS, name)),
  });
  const renderFailed = ({ failed }: StatisticsSummary, name?: string) => {
    if (failed === 0 || name === undefined) return <Count of={failed} />;
    const href = tasksHref({ state: ['failed', 'lost', 'expired'], ...filter, [by]: name, finishedSince: range });
    return (
      <a class="danger" href={href}>
        <Count of={failed} />
      </a>
    );
  };
  return [
    column('Succeeded', ({ succeeded }) => <Count of={succeeded} />),
    column('Failed', renderFailed),
    column('Failure rate', formatFailureRate),
    column('Wait p95', ({ waitMs }) => formatValue(waitMs?.p95 ?? null, 'ms')),
    column('Run p50', ({ runMs }) => formatValue(runMs?.p50 ?? null, 'ms')),
    column('Run p95', ({ runMs }) => formatValue(runMs?.p95 ?? null, 'ms')),
  ];
}

interface Props {
  readonly by: Grouping;
  readonly statistics: Read<Statistics>;
  /** The filter of the page. */
  readonly filter: Filter;
}

/** The totals of the charts for each queue or handler. */
export function StatisticsTable({ by, statistics, filter }: Props) {
  const range = useRange();
  const totals = useSummaryColumns(statistics, by, filter);
  if (statistics.is !== 'ready' || statistics.data.groups.length === 0) return null;
  const columns: readonly Column<Group>[] = [
    { head: by === 'queue' ? 'Queue' : 'Handler', is: 'name', cell: renderName },
    { head: 'Submitted', is: 'number', cell: ({ submitted }) => <Count of={submitted} /> },
    ...totals,
  ];
  return (
    <Section title={`By ${by}`} note={`last ${range}`}>
      <LongRows columns={columns} rows={statistics.data.groups} keyOf={(group) => group[by] ?? ''} />
    </Section>
  );
}

function renderName({ queue, handler }: Group) {
  if (queue !== undefined) return <QueueLink name={queue} isRowLink />;
  return handler === undefined ? 'Commands' : <HandlerLink name={handler} isRowLink />;
}
