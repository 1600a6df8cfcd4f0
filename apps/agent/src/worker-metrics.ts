import { mergeMetrics } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';

/** A worker that answers more slowly is left out, so that it does not fail the scrape of its host. */
const SCRAPE_MS_MAX = 2_000;

/** A running fleet worker, and the loopback port of its metrics. */
export interface MetricsTarget {
  readonly fleet: string;
  readonly name: string;
  readonly port: number;
}

/** Scrapes the workers, and merges their metrics with the labels `fleet` and `worker`. */
export async function scrapeWorkers(targets: readonly MetricsTarget[]): Promise<string> {
  const scrape = async ({ fleet, name, port }: MetricsTarget) => {
    const response = await fetch(`http://127.0.0.1:${port}/metrics`, { signal: timeoutSignal(SCRAPE_MS_MAX) });
    const text = await response.text();
    return { labels: { fleet, worker: name }, text: response.ok ? text : '' };
  };
  const results = await Promise.allSettled(targets.map(scrape));
  return mergeMetrics(results.flatMap((result) => (result.status === 'fulfilled' ? result.value : [])));
}
