import { lazy } from '../layout/lazy.tsx';
import { useTimeZone } from '../text/format.ts';
import { type ChartData, formatInterval, formatValue } from './chart-data.ts';
import { DataTable } from './data-table.tsx';

const TimePlot = lazy(async () => (await import('./time-plot.tsx')).TimePlot);

/** A chart with its legend. A data table gives keyboards and screen readers the values of the tooltips. */
export function ChartCard({ data }: { readonly data: ChartData }) {
  const { title, caption, headline, series, unit } = data;
  const timeZone = useTimeZone();
  const peaks = series.map(
    ({ name, values }) => `${name} peaks at ${formatValue(Math.max(...values.map(Number)), unit)}`,
  );
  return (
    <div class={`card chart-card ${unit}`}>
      <div class="chart-heading">
        <h3>{title}</h3>
        <span class="detail">{caption}</span>
        <strong>{headline}</strong>
      </div>
      <div class="plot" role="img" aria-label={`${title}, ${caption}: ${headline}. ${peaks.join('. ')}.`}>
        <TimePlot data={data} />
      </div>
      <div class="chart-footer">
        {series.map(({ name, color, look }) => (
          <span key={name}>
            <span class={`swatch ${look}`} style={{ color: `var(${color})` }} /> {name}
          </span>
        ))}
        <DataTable
          caption={title}
          head="Interval"
          series={series}
          unit={unit}
          renderInterval={(index) => formatInterval(data, index, timeZone)}
        >
          <summary aria-label={`Data table: ${title}`}>Data table</summary>
        </DataTable>
      </div>
    </div>
  );
}
