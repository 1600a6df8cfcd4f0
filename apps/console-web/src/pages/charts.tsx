import type { HandlerSummary } from '@reeve/console/answers';
import { ChartsSection, useStatistics } from '../components/charts/statistics.tsx';
import { StatisticsTable } from '../components/charts/statistics-table.tsx';
import { Select } from '../components/controls.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { address, setQueryParameter } from '../data/address.ts';
import { queueSummaries } from '../data/live.ts';
import { useStore } from '../data/store.ts';
import { useClusterQuery } from '../data/use-query.ts';

/** All charts, for any queue and handler. */
export function ChartsPage() {
  const { query } = useStore(address);
  const [queue, handler] = [query.get('queue') ?? '', query.get('handler') ?? ''];
  const filter = { ...(queue && { queue }), ...(handler && { handler }) };
  const [byHandler, byQueue] = [useStatistics({ ...filter, by: 'handler' }), useStatistics({ ...filter, by: 'queue' })];
  const queues = useStore(queueSummaries)?.map((one) => one.queue) ?? [];
  const offered = useClusterQuery<{ readonly handlers: readonly HandlerSummary[] }>('/handlers');
  const handlers = [
    ...(offered.is === 'ready' ? offered.data.handlers : []),
    ...(byHandler.is === 'ready' ? byHandler.data.groups : []),
  ].flatMap((one) => one.handler ?? []);
  return (
    <>
      <PageHeader title="Charts" />
      <ChartsSection statistics={byHandler}>
        <NameFilter name="queue" value={queue} names={queues} />
        <NameFilter name="handler" value={handler} names={handlers} />
      </ChartsSection>
      <StatisticsTable by="handler" statistics={byHandler} filter={filter} />
      <StatisticsTable by="queue" statistics={byQueue} filter={filter} />
    </>
  );
}

interface FilterProps {
  readonly name: 'queue' | 'handler';
  readonly value: string;
  readonly names: readonly string[];
}

function NameFilter({ name, value, names }: FilterProps) {
  const options = [...new Set(['', value, ...names])].sort().map((one) => [one, one || `All ${name}s`] as const);
  return (
    <Select
      class="name-filter"
      aria-label={`Filter by ${name}`}
      options={options}
      value={value}
      onChoose={(one) => setQueryParameter(name, one)}
    />
  );
}
