import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { eventually, freePort, startProcess, temporaryDirectory } from '@reeve/testkit';

const RULES = fileURLToPath(new URL('../../../deploy/prometheus/reeve.rules.yaml', import.meta.url));

export interface Prometheus {
  /** Returns the label sets of the result. */
  query(expression: string): Promise<readonly Readonly<Record<string, string>>[]>;
  /** Waits until exactly these alerts fire. */
  awaitFiring(...alerts: readonly string[]): Promise<void>;
}

/** Starts a Prometheus with the shipped rules, in which `for:` is two seconds and the other waits are ten. */
export async function startPrometheus(targets: readonly string[]): Promise<Prometheus> {
  const directory = temporaryDirectory();
  const rules = readFileSync(RULES, 'utf8').replaceAll(/for: \w+/g, 'for: 2s');
  writeFileSync(join(directory, 'rules.yaml'), rules.replaceAll('[1m]', '[10s]').replace('> 900', '> 10'));
  const config = {
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: ['rules.yaml'],
    scrape_configs: [{ job_name: 'reeve', static_configs: [{ targets }] }],
  };
  const file = join(directory, 'prometheus.yml');
  writeFileSync(file, JSON.stringify(config));
  const address = `127.0.0.1:${await freePort()}`;
  const flags = [`--config.file=${file}`, `--storage.tsdb.path=${directory}`, `--web.listen-address=${address}`];
  await startProcess(['prometheus', ...flags], {});
  const query: Prometheus['query'] = async (expression) => {
    const answer = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query: expression })}`);
    const { data } = (await answer.json()) as { data: { result: { metric: Record<string, string> }[] } };
    return data.result.map(({ metric }) => metric);
  };
  const isScraping = async () => (await query('up == 1')).length === targets.length;
  await eventually(isScraping, { what: 'Prometheus scrapes every target', deadlineMs: 60_000 });
  const awaitFiring = async (...alerts: readonly string[]) => {
    const matches = async () => {
      const firing = (await query('ALERTS{alertstate="firing"}')).map(({ alertname }) => alertname).sort();
      if (firing.join() !== alerts.toSorted().join()) throw new Error(`firing: ${firing.join()}`);
      return true;
    };
    await eventually(matches, { what: `exactly [${alerts}] fire`, deadlineMs: 120_000, intervalMs: 500 });
  };
  return { query, awaitFiring };
}
