import type { QueueSummary } from '@reeve/console/answers';
import { PauseButton, QueueLimitButton } from '../components/buttons/queue-buttons.tsx';
import { RangePicker, useStatistics } from '../components/charts/statistics.tsx';
import { useSummaryColumns } from '../components/charts/statistics-table.tsx';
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

const SUMMARY_HEADS = ['Succeeded', 'Failed', 'Wait p95'];

/** Queues with their backlog and recent outcomes, followed by the limits that span queues. */
export function QueuesPage() {
  const [now, queues] = [useStore(overview), useStore(queueSummaries)];
  const totals = useSummaryColumns(useStatistics({ by: 'queue' }), 'queue');
  if (queues === undefined) return <Loading />;
  const columns: readonly Column<QueueSummary>[] = [
    ...QUEUE_COLUMNS,
    { head: 'Workers', is: 'number', cell: ({ workers }) => <Count of={workers} /> },
    ...totals.filter(({ head }) => SUMMARY_HEADS.includes(head)),
    {
      head: 'Actions',
      is: 'actions',
      cell: (queue) => (
        <>
          <QueueLimitButton queue={queue} />
          <PauseButton queue={queue} />
        </>
      ),
    },
  ];
  return (
    <>
      <PageHeader title={countText(queues.length, 'queue')}>
        <RangePicker />
      </PageHeader>
      <LongRows columns={columns} rows={queues} keyOf={({ queue }) => queue}>
        <Empty title="No queues yet">A queue appears once it has a worker, a task or a setting.</Empty>
      </LongRows>
      <WaitingReasons reasons={now?.reasons ?? []} />
      <RateLimits />
      <Breakers />
      <LimitedKeys />
      <TenantWeights />
    </>
  );
}
