import type { QueueSummary } from '@reeve/console/answers';
import type { StatisticsSummary } from '@reeve/console/statistics-answers';
import { LimitButton, PauseButton } from '../components/buttons/queue-buttons.tsx';
import { RangePicker, useRange, useStatistics } from '../components/charts/statistics.tsx';
import { buildSummaryColumns, NO_TASKS } from '../components/charts/statistics-table.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Breakers } from '../components/panels/breakers.tsx';
import { LimitedKeys } from '../components/panels/limited-keys.tsx';
import { RateLimits } from '../components/panels/rate-limits.tsx';
import { TenantWeights } from '../components/panels/tenants.tsx';
import { WaitingReasons } from '../components/panels/waiting-reasons.tsx';
import { QUEUE_COLUMNS } from '../components/tables/queue-table.tsx';
import { type Column, LongRows } from '../components/tables/rows.tsx';
import { countText } from '../components/text/format.ts';
import { Count, Empty, Loading } from '../components/text/text.tsx';
import { overview, queueSummaries } from '../data/live.ts';
import { useStore } from '../data/store.ts';

type Row = QueueSummary & StatisticsSummary;

const SUMMARY_HEADS = ['Succeeded', 'Failed', 'Wait p95'];

/** Queues with their backlog and recent outcomes, followed by the limits that span queues. */
export function QueuesPage() {
  const [now, queues] = [useStore(overview), useStore(queueSummaries)];
  const range = useRange();
  const totals = new Map(useStatistics({ by: 'queue' }).data?.groups.map((group) => [group.queue, group]));
  if (queues === undefined) return <Loading />;
  const rows = queues.map((queue): Row => ({ ...(totals.get(queue.queue) ?? NO_TASKS), ...queue }));
  const columns: readonly Column<Row>[] = [
    ...QUEUE_COLUMNS,
    { head: 'Workers', is: 'number', isOptional: true, cell: ({ workers }) => <Count of={workers} /> },
    ...buildSummaryColumns<Row>(range, ({ queue }) => ({ queue }))
      .filter(({ head }) => SUMMARY_HEADS.includes(head))
      .map((column) => ({ ...column, isOptional: column.head !== 'Failed' })),
    {
      head: 'Actions',
      is: 'actions',
      cell: (queue) => (
        <>
          <LimitButton queue={queue} />
          <PauseButton queue={queue} />
        </>
      ),
    },
  ];
  return (
    <>
      <PageHeader title={countText(rows.length, 'queue')}>
        <RangePicker />
      </PageHeader>
      {rows.length === 0 ? (
        <Empty title="No queues yet">A queue appears once it has a worker, a task or a setting.</Empty>
      ) : (
        <LongRows columns={columns} rows={rows} keyOf={({ queue }) => queue} />
      )}
      <WaitingReasons reasons={now?.reasons ?? []} />
      <RateLimits />
      <Breakers />
      <LimitedKeys />
      <TenantWeights />
    </>
  );
}
