/** A coordinator metric. It uses ZooKeeper's name if ZooKeeper has an equivalent. */
export type MonitorValue =
  | { readonly kind: 'text'; readonly name: string; readonly help: string; readonly value: string }
  | { readonly kind: 'gauge' | 'counter'; readonly name: string; readonly help: string; readonly value: number }
  | {
      readonly kind: 'summary';
      readonly name: string;
      readonly help: string;
      readonly count: number;
      readonly sum: number;
      readonly min: number;
      readonly max: number;
      readonly average: number;
      /** Quantiles such as 0.99 and their values. Empty if they are not tracked. */
      readonly quantiles: readonly { readonly share: number; readonly value: number }[];
    };

export function text(name: string, value: string, help: string): MonitorValue {
  return { kind: 'text', name, value, help };
}

export function gauge(name: string, value: number, help: string): MonitorValue {
  return { kind: 'gauge', name, value, help };
}

export function counter(name: string, value: number, help: string): MonitorValue {
  return { kind: 'counter', name, value, help };
}

/** Expands a metric into the lines of `mntr` and `monitor`. All values except averages are rounded to integers. */
export function monitorLines(metric: MonitorValue): [name: string, value: string | number][] {
  const { kind, name } = metric;
  if (kind === 'text') return [[name, metric.value]];
  if (kind !== 'summary')
    return [[name, name.startsWith('avg_') ? Number(metric.value.toFixed(4)) : Math.round(metric.value)]];
  return [
    [`avg_${name}`, Number(metric.average.toFixed(4))],
    [`min_${name}`, Math.round(metric.min)],
    [`max_${name}`, Math.round(metric.max)],
    [`cnt_${name}`, metric.count],
    [`sum_${name}`, Math.round(metric.sum)],
    ...metric.quantiles.map(({ share, value }): [string, number] => [
      `p${String(share).slice(2).padEnd(2, '0')}_${name}`,
      Math.round(value),
    ]),
  ];
}
