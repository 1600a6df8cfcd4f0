import type { Statistics } from '@reeve/console/statistics-answers';
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';
import { address, type Filter, setQueryParameter, toQuery } from '../../data/address.ts';
import { useStore } from '../../data/store.ts';
import { type Read, useQuery } from '../../data/use-query.ts';
import { Pending } from '../layout/pending.tsx';
import { Section } from '../layout/section.tsx';
import { Completeness } from '../panels/completeness.tsx';
import { Time } from '../text/text.tsx';
import { ChartCard } from './chart-card.tsx';
import { buildCharts, type ChartName } from './chart-data.ts';

const RANGES = ['15m', '1h', '6h', '24h', '7d', '30d'] as const;
const ALL_CHARTS: readonly ChartName[] = ['throughput', 'failures', 'backlog', 'wait', 'run'];

/** Returns the time range in the URL. */
export function useRange(): string {
  return useStore(address).query.get('range') ?? '1h';
}

/** Fetches the statistics for the time range in the URL. */
export function useStatistics(query: Filter): Read<Statistics> {
  return useQuery<Statistics>(`/statistics?${toQuery({ ...query, range: useRange() })}`);
}

export function RangePicker() {
  const current = useRange();
  return (
    <fieldset class="segments" aria-label="Time range">
      {RANGES.map((range) => (
        <button
          key={range}
          type="button"
          aria-pressed={range === current}
          onClick={() => setQueryParameter('range', range)}
        >
          {range}
        </button>
      ))}
    </fieldset>
  );
}

interface Props {
  readonly statistics: Read<Statistics>;
  /** Default: all charts. */
  readonly show?: readonly ChartName[];
  /** Controls before the time range. */
  readonly children?: ComponentChildren;
}

/** Charts with a shared time range. */
export function ChartsSection({ statistics: read, show = ALL_CHARTS, children }: Props) {
  const controls = (
    <>
      {children}
      <RangePicker />
    </>
  );
  return (
    <Section title="Activity" actions={controls}>
      {read.is === 'ready' ? <Charts data={read.data} show={show} /> : <Pending of={read} />}
    </Section>
  );
}

function Charts({ data, show }: { readonly data: Statistics; readonly show: readonly ChartName[] }) {
  const charts = useMemo(() => buildCharts(data), [data]);
  return (
    <>
      <Completeness of={data} />
      <div class="chart-grid">
        {show.map((name) => (
          <ChartCard key={name} data={charts[name]} />
        ))}
      </div>
      {data.completeSince !== undefined && (
        <p class="detail below">
          Tasks that finished before <Time at={data.completeSince} /> may be missing from the charts.
        </p>
      )}
    </>
  );
}
