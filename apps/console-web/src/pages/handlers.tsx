import type { HandlerSummary } from '@reeve/console/answers';
import { RangePicker, useStatistics } from '../components/charts/statistics.tsx';
import { useSummaryColumns } from '../components/charts/statistics-table.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { HandlerStatus } from '../components/panels/paused-handlers.tsx';
import { Subscriptions } from '../components/panels/subscriptions.tsx';
import { type Column, LongRows } from '../components/tables/rows.tsx';
import { countText, workflowName } from '../components/text/format.ts';
import { HandlerLink } from '../components/text/name-links.tsx';
import { Copyable, Empty } from '../components/text/text.tsx';
import { useQuery } from '../data/use-query.ts';

/** The handlers that workers offer or that have recent tasks. */
export function HandlersPage() {
  const read = useQuery<{ readonly handlers: readonly HandlerSummary[] }>('/handlers');
  const statistics = useStatistics({ by: 'handler' });
  const totals = useSummaryColumns(statistics, 'handler');
  if (read.is !== 'ready') return <Pending of={read} />;
  const byName = new Map(read.data.handlers.map((one) => [one.handler, one]));
  for (const { handler } of statistics.is === 'ready' ? statistics.data.groups : []) {
    if (handler !== undefined && workflowName(handler) === undefined && !byName.has(handler))
      byName.set(handler, { handler, workers: 0 });
  }
  const rows = [...byName.values()].sort((a, b) => a.handler.localeCompare(b.handler));
  const columns: readonly Column<HandlerSummary>[] = [
    { head: 'Handler', is: 'name', cell: ({ handler }) => <HandlerLink name={handler} isRowLink /> },
    { head: 'Status', cell: (handler) => <HandlerStatus handler={handler} /> },
    ...totals,
  ];
  return (
    <>
      <PageHeader title={countText(rows.length, 'handler')}>
        <RangePicker />
      </PageHeader>
      <LongRows columns={columns} rows={rows} keyOf={({ handler }) => handler}>
        <Empty title="No worker offers a handler">
          <Copyable text="reeve worker --handlers handlers.ts" />
        </Empty>
      </LongRows>
      <Subscriptions />
    </>
  );
}
