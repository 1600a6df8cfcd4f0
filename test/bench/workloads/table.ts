import { median } from '../median.ts';

/** More is better only for a rate. */
export type Unit = '/s' | 'ms' | 'MiB';

/** The values of a peer and of the engines that are compared with it, one per repetition. */
interface Comparison {
  readonly peer: readonly number[] | undefined;
  /** One list per engine. */
  readonly reeve: readonly (readonly number[])[];
}

export interface Row {
  readonly name: string;
  readonly unit: Unit;
  readonly comparisons: readonly Comparison[];
}

/** Formats a Markdown table's header. */
export function formatHeader(titles: readonly string[]): string {
  return `${formatCells(titles)}\n|${'---|'.repeat(titles.length)}`;
}

export function formatCells(cells: readonly string[]): string {
  return `| ${cells.join(' | ')} |`;
}

/** Formats each peer's median, followed by the median and the ratio of each of its engines. */
export function formatRow({ name, unit, comparisons }: Row): string {
  const format = (values: readonly number[]) => formatValue(median(values), unit);
  const cells = comparisons.flatMap(({ peer, reeve }) =>
    peer === undefined
      ? reeve.map(format)
      : [format(peer), ...reeve.flatMap((values) => [format(values), formatRatio(values, peer, unit)])],
  );
  return formatCells([`\`${name}\``, ...cells]);
}

/** Rounds to three significant digits, which is more than a second run would repeat. */
export function formatValue(value: number, unit: Unit): string {
  const digits = value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
  return unit === '/s' ? `${digits}/s` : `${digits} ${unit}`;
}

/** The median of the paired ratios, and their range. Above 1 favours Reeve; a loss is bold. */
export function formatRatio(reeve: readonly number[], peer: readonly number[], unit: Unit): string {
  const ratios = reeve.map((own, rep) => {
    const other = peer[rep] ?? Number.NaN;
    return unit === '/s' ? own / other : other / own;
  });
  const ratio = median(ratios).toFixed(2);
  const range = ratios.length === 1 ? '' : ` (${Math.min(...ratios).toFixed(2)}–${Math.max(...ratios).toFixed(2)})`;
  return `${Number(ratio) < 1 ? `**${ratio}**` : ratio}${range}`;
}
