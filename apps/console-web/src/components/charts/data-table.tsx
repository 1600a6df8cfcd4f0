import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { ChartData, Series } from './chart-data.ts';
import { formatValue } from './chart-data.ts';

interface Props {
  readonly caption: string;
  /** The heading of the intervals. */
  readonly head: string;
  readonly series: readonly Pick<Series, 'name' | 'values'>[];
  readonly unit: ChartData['unit'];
  readonly renderInterval: (index: number) => ComponentChildren;
}

/** The values of a chart, which expand from the `summary` that is its child. */
export function DataTable({ children, ...table }: Props & { readonly children: ComponentChildren }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details class="chart" name="chart" onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      {children}
      {isOpen && <Intervals {...table} />}
    </details>
  );
}

/** Closes the open data table. Returns `false` when none is open. */
export function closeDataTable(): boolean {
  const shown = document.querySelector<HTMLDetailsElement>('details.chart[open]');
  if (shown === null) return false;
  shown.open = false;
  shown.querySelector('summary')?.focus();
  return true;
}

/** Lists the intervals, newest first. All empty intervals share one row. */
function Intervals({ caption, head, series, unit, renderInterval }: Props) {
  const empty = unit === 'ms' ? null : 0;
  const intervals = [...(series[0]?.values.keys() ?? [])];
  const rows = intervals.filter((at) => series.some(({ values }) => values[at] !== empty)).reverse();
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard.
    <div class="numbers" tabIndex={0}>
      <table>
        <caption class="visually-hidden">{caption}</caption>
        <thead>
          <tr>
            <th scope="col">{head}</th>
            {series.map(({ name }) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((at) => (
            <tr key={at}>
              <th scope="row">{renderInterval(at)}</th>
              {series.map(({ name, values }) => (
                <td key={name}>{formatValue(values[at] ?? null, unit)}</td>
              ))}
            </tr>
          ))}
          {rows.length < intervals.length && (
            <tr>
              <th scope="row">{rows.length === 0 ? 'All intervals' : 'Other intervals'}</th>
              {series.map(({ name }) => (
                <td key={name}>{formatValue(empty, unit)}</td>
              ))}
            </tr>
          )}
        </tbody>
      </table>
    </div>
  );
}
