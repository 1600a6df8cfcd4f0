import type { QueueSummary } from '@reeve/console/answers';
import { PageButton } from '../components/buttons/page-button.tsx';
import { LatencyThresholdButton, PauseButton, QueueLimitButton } from '../components/buttons/queue-buttons.tsx';
import { ChartsSection, useStatistics } from '../components/charts/statistics.tsx';
import { StatisticsTable } from '../components/charts/statistics-table.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Limits } from '../components/layout/settings.tsx';
import { useUnfinishedFacts } from '../components/panels/count-facts.tsx';
import { FactCard } from '../components/panels/facts.tsx';
import { useRateSetting } from '../components/panels/rate-limits.tsx';
import { QueueTenants } from '../components/panels/tenants.tsx';
import { WaitingReasons } from '../components/panels/waiting-reasons.tsx';
import { QueueStatus } from '../components/tables/queue-table.tsx';
import { RecentTasks } from '../components/tables/recent-tasks.tsx';
import { WorkersSection } from '../components/tables/worker-table.tsx';
import { countText, durationText, holdText, rateText } from '../components/text/format.ts';
import { Loading, Since } from '../components/text/text.tsx';
import { toQuery } from '../data/address.ts';
import { queueSummaries } from '../data/live.ts';
import { may } from '../data/session.ts';
import { shellWord } from '../data/shell-word.ts';
import { useStore } from '../data/store.ts';

/** Queues need no declaration, so an unknown name is an empty queue. */
const EMPTY = {
  waiting: 0,
  running: 0,
  ready: 0,
  delayed: 0,
  workers: 0,
  submittedPerSecond: 0,
  succeededPerSecond: 0,
  failedPerSecond: 0,
};

/** One queue: its backlog, limits, charts and workers. */
export function QueuePage({ name }: { readonly name: string }) {
  const queues = useStore(queueSummaries);
  const filter = { queue: name };
  const statistics = useStatistics({ ...filter, by: 'handler' });
  const rate = useRateSetting({ kind: 'queue', name });
  if (queues === undefined) return <Loading />;
  const queue: QueueSummary = queues.find((one) => one.queue === name) ?? { ...EMPTY, queue: name };
  const { paused, limit, lateMs } = queue;
  return (
    <>
      <PageHeader title={name} parents={[['/queues', 'Queues']]} status={<QueueStatus queue={queue} />}>
        <PageButton href={`/submit?${toQuery(filter)}`}>Submit task</PageButton>
        <PauseButton queue={queue} />
      </PageHeader>
      {paused && <p class="message">{holdText('Paused', paused)}</p>}
      <QueueFacts queue={queue} />
      <WaitingReasons reasons={queue.reasons ?? []} />
      <Limits
        of={[
          [
            'Concurrency limit',
            limit === undefined ? 'None' : countText(limit, 'task'),
            <QueueLimitButton key="" queue={queue} />,
          ],
          rate,
          [
            'Latency threshold',
            lateMs === undefined ? '5 min (default)' : durationText(lateMs),
            <LatencyThresholdButton key="" queue={queue} />,
          ],
        ]}
      />
      <ChartsSection statistics={statistics} />
      <QueueTenants queue={name} />
      <StatisticsTable by="handler" statistics={statistics} filter={filter} />
      {may('read') && (
        <WorkersSection
          serves={(record) => record.queues.includes(name)}
          emptyText="No worker serves this queue"
          command={`reeve worker --queues ${shellWord(name)} --handlers ./handlers.ts`}
        />
      )}
      <RecentTasks filter={filter} />
    </>
  );
}

function QueueFacts({ queue }: { readonly queue: QueueSummary }) {
  const { queue: name, readySince } = queue;
  const unfinished = useUnfinishedFacts({ queue: name });
  return (
    <FactCard
      of={[
        ...unfinished,
        ['Oldest ready task', readySince === undefined ? '–' : <Since key="" at={readySince} />],
        ['Submitted', `${rateText(queue.submittedPerSecond)}/s`],
        ['Succeeded', `${rateText(queue.succeededPerSecond)}/s`],
      ]}
    />
  );
}
