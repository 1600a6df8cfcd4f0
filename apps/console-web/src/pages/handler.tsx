import type { HandlerSummary } from '@reeve/console/answers';
import { PageButton } from '../components/buttons/page-button.tsx';
import { ChartsSection, useStatistics } from '../components/charts/statistics.tsx';
import { StatisticsTable } from '../components/charts/statistics-table.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Limits } from '../components/layout/settings.tsx';
import { useUnfinishedFacts } from '../components/panels/count-facts.tsx';
import { FactCard } from '../components/panels/facts.tsx';
import { HandlerStatus, PauseHandlerButton } from '../components/panels/paused-handlers.tsx';
import { useRateSetting } from '../components/panels/rate-limits.tsx';
import { WaitingReasons } from '../components/panels/waiting-reasons.tsx';
import { RecentTasks } from '../components/tables/recent-tasks.tsx';
import { WorkersSection } from '../components/tables/worker-table.tsx';
import { holdText, workflowName } from '../components/text/format.ts';
import { toQuery } from '../data/address.ts';
import { overview } from '../data/live.ts';
import { useStore } from '../data/store.ts';
import { useQuery } from '../data/use-query.ts';

/** One handler or workflow: its unfinished tasks, charts and workers. */
export function HandlerPage({ name }: { readonly name: string }) {
  const filter = { handler: name };
  const read = useQuery<{ readonly handlers: readonly HandlerSummary[] }>('/handlers');
  const unfinished = useUnfinishedFacts(filter);
  const statistics = useStatistics({ ...filter, by: 'queue' });
  const rate = useRateSetting({ kind: 'handler', name });
  const reasons = (useStore(overview)?.queues ?? []).flatMap(({ queue, reasons: all = [] }) =>
    all.filter((one) => one.handler === name).map(({ message, tasks }) => ({ queue, message, tasks })),
  );
  if (read.is !== 'ready') return <Pending of={read} />;
  const handler: HandlerSummary = read.data.handlers.find((one) => one.handler === name) ?? {
    handler: name,
    workers: 0,
  };
  const workflow = workflowName(name);
  return (
    <>
      <PageHeader
        title={workflow ?? name}
        parents={[workflow === undefined ? ['/handlers', 'Handlers'] : ['/workflows', 'Workflows']]}
        status={(workflow === undefined || handler.paused) && <HandlerStatus handler={handler} />}
      >
        <PageButton href={`/submit?${toQuery(workflow === undefined ? filter : { workflow })}`}>
          Submit {workflow === undefined ? 'task' : 'workflow'}
        </PageButton>
        <PauseHandlerButton handler={handler} />
      </PageHeader>
      {handler.paused && <p class="message">{holdText('Paused', handler.paused)}</p>}
      <FactCard of={unfinished} />
      <WaitingReasons reasons={reasons} />
      <Limits of={[rate]} />
      <ChartsSection statistics={statistics} />
      <StatisticsTable by="queue" statistics={statistics} filter={filter} />
      {workflow === undefined && (
        <WorkersSection serves={({ handlers }) => handlers.includes(name)} emptyText="No worker offers this handler" />
      )}
      <RecentTasks filter={filter} />
    </>
  );
}
