import type { HandlerSummary } from '@reeve/console/answers';
import type { StatisticsSummary } from '@reeve/console/statistics-answers';
import { RangePicker, useRange, useStatistics } from '../components/charts/statistics.tsx';
import { buildSummaryColumns, NO_TASKS } from '../components/charts/statistics-table.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { HandlerStatus } from '../components/panels/paused-handlers.tsx';
import { Subscriptions } from '../components/panels/subscriptions.tsx';
import { type Column, LongRows } from '../components/tables/rows.tsx';
import { countText, workflowName } from '../components/text/format.ts';
import { HandlerLink } from '../components/text/name-links.tsx';
import { Copyable, Empty } from '../components/text/text.tsx';
import { useQuery } from '../data/use-query.ts';

type Row = HandlerSummary & StatisticsSummary;

/** The handlers that workers offer or that have recent tasks. */
export function HandlersPage() {
  const { data, loadError } = useQuery<{ readonly handlers: readonly HandlerSummary[] }>('/handlers');
  const range = useRange();
  const groups = useStatistics({ by: 'handler' }).data?.groups ?? [];
  if (data === undefined) return <Pending error={loadError} />;
  const byName = new Map<string, Row>(data.handlers.map((one) => [one.handler, { ...NO_TASKS, ...one }]));
  for (const { handler, ...totals } of groups) {
    if (handler !== undefined && workflowName(handler) === undefined)
      byName.set(handler, { handler, workers: 0, ...byName.get(handler), ...totals });
  }
  const rows = [...byName.values()].sort((a, b) => a.handler.localeCompare(b.handler));
  const columns: readonly Column<Row>[] = [
    { head: 'Handler', is: 'name', cell: ({ handler }) => <HandlerLink name={handler} isRowLink /> },
    { head: 'Status', cell: (handler) => <HandlerStatus handler={handler} /> },
    ...buildSummaryColumns<Row>(range, ({ handler }) => ({ handler })),
  ];
  return (
    <>
      <PageHeader title={countText(rows.length, 'handler')}>
        <RangePicker />
      </PageHeader>
      {rows.length === 0 ? (
        <Empty title="No worker offers a handler">
          <Copyable text="reeve worker --handlers handlers.ts" />
        </Empty>
      ) : (
        <LongRows columns={columns} rows={rows} keyOf={({ handler }) => handler} />
      )}
      <Subscriptions />
    </>
  );
}
