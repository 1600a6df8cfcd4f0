import { spawnSync } from 'node:child_process';
import { appendFileSync, copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from '@jest/globals';
import {
  type Ensemble,
  eventually,
  freePort,
  startEnsemble,
  startProcess,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { parse } from 'yaml';
import { reeve } from '../fleet.ts';
import { labelsIn, metricsIn } from './metrics-queries.ts';

const deploy = fileURLToPath(new URL('../../../deploy', import.meta.url));
const RULES = join(deploy, 'prometheus/reeve.rules.yaml');

// promtool is installed together with Prometheus.
const hasPromtool = spawnSync('promtool', ['--version']).status === 0;
if (!hasPromtool) process.stderr.write('SKIPPED: Prometheus is not installed, and asks for nothing\n');

interface Rules {
  readonly groups: readonly { readonly rules: readonly { readonly alert: string; readonly expr: string }[] }[];
}

/** The fields of a dashboard that this test uses. */
interface Dashboard {
  readonly panels: readonly { readonly title: string; readonly targets?: readonly { readonly expr: string }[] }[];
  readonly templating: { readonly list: readonly { readonly name: string; readonly definition?: string }[] };
}

const alerts = (parse(readFileSync(RULES, 'utf8')) as Rules).groups.flatMap(({ rules }) => rules);
const dashboard = JSON.parse(readFileSync(join(deploy, 'grafana/reeve.json'), 'utf8')) as Dashboard;

/** The dashboard's queries, by panel title. */
const shown = [
  ...dashboard.panels.flatMap(({ title, targets = [] }) => targets.map(({ expr }) => [title, expr] as const)),
  ...dashboard.templating.list.flatMap(({ name, definition }) => {
    const [, selector, label] = /^label_values\((.+), (\w+)\)$/.exec(definition ?? '') ?? [];
    return selector === undefined ? [] : [[`variable ${name}`, `sum by (${label}) (${selector})`] as const];
  }),
];

/**
 * Their series exist only after a fault, with TLS, in `reeve serve` or on Apache ZooKeeper. alerts.test.ts,
 * monitoring.test.ts and zookeeper-capacity.test.ts cover them.
 */
const CONDITIONAL_ALERTS = [
  ...['ReeveTaskLost', 'ReeveTicksSkipped', 'ReeveCertificateExpiring', 'ReeveComponentDown'],
  ...['ReeveZooKeeperNearlyFull', 'ReeveZooKeeperFull'],
];

/** Every other query of both files, with its alert or panel name. */
const queries = [
  ...alerts.filter(({ alert }) => !CONDITIONAL_ALERTS.includes(alert)).map(({ alert, expr }) => [alert, expr] as const),
  ...shown,
];

let ensemble: Ensemble;
let urls: readonly string[];

async function run(...words: readonly string[]): Promise<void> {
  const command = new TestProcess(reeve(...words), { env: { REEVE_CONNECT: ensemble.connect } });
  const { code } = await command.exited;
  if (code !== 0) throw new Error(`reeve ${words.join(' ')} ended with ${code}: ${command.stderr}`);
}

async function served(...words: readonly string[]): Promise<string> {
  const command = reeve(...words, '--connect', ensemble.connect, '--metrics-port', '0', '--json');
  const { stdout } = await startProcess(command, { ready: /"metricsPort":\d+/ });
  return `http://127.0.0.1:${/"metricsPort":(\d+)/.exec(stdout)?.[1]}/metrics`;
}

async function labelsNow(): Promise<ReadonlyMap<string, ReadonlySet<string>>> {
  return labelsIn(await Promise.all(urls.map(async (url) => (await fetch(url)).text())));
}

/** Starts a Prometheus that scrapes all processes every second. */
async function startPrometheus(): Promise<string> {
  const directory = temporaryDirectory();
  const config = join(directory, 'prometheus.yml');
  const targets = urls.map((url) => new URL(url).host);
  const job = { job_name: 'reeve', scrape_interval: '1s', static_configs: [{ targets }] };
  writeFileSync(config, JSON.stringify({ scrape_configs: [job] }));
  const address = `127.0.0.1:${await freePort()}`;
  const flags = [`--config.file=${config}`, `--storage.tsdb.path=${directory}`, `--web.listen-address=${address}`];
  await startProcess(['prometheus', ...flags], {});
  return `http://${address}`;
}

/** Evaluates a query with Grafana's default variable values. */
async function ask(prometheus: string, query: string): Promise<readonly number[]> {
  const asked = query.replaceAll('$__rate_interval', '10s').replaceAll(/\$\w+/g, '.*');
  const answer = await fetch(`${prometheus}/api/v1/query?${new URLSearchParams({ query: asked })}`);
  const { data } = (await answer.json()) as { data: { result: readonly { value: readonly [number, string] }[] } };
  return data.result.map(({ value }) => Number(value[1]));
}

async function serveHistory(): Promise<string> {
  const words = ['--connect', ensemble.connect, '--data-dir', temporaryDirectory(), '--min-free', '0', '--port', '0'];
  const { stdout } = await startProcess(reeve('history', ...words, '--json'), { ready: /"port":\d+/ });
  return `http://127.0.0.1:${/"port":(\d+)/.exec(stdout)?.[1]}/metrics`;
}

beforeAll(async () => {
  const ports = await Promise.all([freePort(), freePort(), freePort()]);
  const ofCoordinators = ports.map((port) => `http://127.0.0.1:${port}/metrics`);
  const provider = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
  const command = (configFile: string) => {
    const lines = [`className=${provider}`, `httpPort=${ports.pop()}`, 'httpHost=127.0.0.1'];
    appendFileSync(configFile, lines.map((line) => `metricsProvider.${line}\n`).join(''));
    return reeve('coordinator', '--config', configFile);
  };
  ensemble = await startEnsemble({ name: 'Reeve', command });
  const ofOthers = await Promise.all([served('master'), served('worker', '--commands'), serveHistory()]);
  urls = [...ofCoordinators, ...ofOthers];
  // Exercise every feature, because most metrics have labels only after their first event.
  await run('submit', '--wait', '--', 'true');
  // A schedule starts after a random delay of up to a tenth of its period.
  const backups = ['--connect', ensemble.connect, '--to', temporaryDirectory(), '--every', '1m'];
  await startProcess(reeve('backup', ...backups), {});
  // That directory has no server, so the relay reports a failure.
  const database = `postgres:///none?host=${temporaryDirectory()}`;
  await startProcess(reeve('outbox', 'run', 'shop', '--connect', ensemble.connect, '--database', database), {});
  await run('submit', '--queue', 'nobody', '--', 'true');
  await run('schedules', 'put', 'often', '--every', '1s', '--', 'true');
  await run('schedules', 'put', 'in-vain', '--every', '1s', '--', 'false');
  const fleet = join(temporaryDirectory(), 'fleet.yaml');
  writeFileSync(fleet, JSON.stringify({ fleet: 'homeless', commands: true, count: 2 }));
  await run('fleet', 'apply', fleet, '--no-wait');
}, 90_000);

describe('the alert rules and the dashboard', () => {
  test('use only metrics and labels that real processes export', async () => {
    const missingNow = async () => {
      const labels = await labelsNow();
      return queries.flatMap(([name, query]) =>
        metricsIn(query).flatMap((asked) => {
          const known = labels.get(asked.metric);
          const lacks = asked.labels.filter((label) => known?.has(label) !== true);
          return known === undefined || lacks.length > 0 ? [`${name}: ${asked.metric} ${lacks.join()}`] : [];
        }),
      );
    };
    let missing: readonly string[] = [];
    await eventually(
      async () => {
        missing = await missingNow();
        return missing.length === 0;
      },
      { what: 'all events arrive', deadlineMs: 60_000 },
    ).catch(() => undefined);
    expect(missing).toEqual([]);
    expect(queries.flatMap(([, query]) => metricsIn(query)).length).toBeGreaterThan(50);
  }, 120_000);

  (hasPromtool ? test : test.skip)(
    'Prometheus has something to show in each panel',
    async () => {
      const prometheus = await startPrometheus();
      let empty: readonly string[] = shown.map(([title]) => title);
      const areAllShown = async () => {
        const answers = await Promise.all(shown.map(([, query]) => ask(prometheus, query)));
        empty = shown.flatMap(([title], at) => (answers[at]?.some(Number.isFinite) ? [] : [title]));
        return empty.length === 0;
      };
      await eventually(areAllShown, { what: 'the full output is shown', deadlineMs: 60_000 }).catch(() => undefined);
      expect(empty).toEqual([]);
    },
    120_000,
  );

  (hasPromtool ? test : test.skip)('Prometheus understands the rules, and alerts when it should', () => {
    const directory = temporaryDirectory();
    copyFileSync(RULES, join(directory, 'reeve.rules.yaml'));
    copyFileSync(fileURLToPath(new URL('../fixtures/rules-test.yaml', import.meta.url)), join(directory, 'test.yaml'));
    for (const words of [
      ['check', 'rules', 'reeve.rules.yaml'],
      ['test', 'rules', 'test.yaml'],
    ]) {
      const { status, stdout, stderr } = spawnSync('promtool', words, { cwd: directory, encoding: 'utf8' });
      expect({ status, said: status === 0 ? '' : stdout + stderr }).toEqual({ status: 0, said: '' });
    }
  });
});

(hasPromtool ? test : test.skip)('every process serves the text format, with each series once', async () => {
  for (const url of urls) {
    const response = await fetch(url);
    // Prometheus 3 fails a scrape whose type it does not know.
    expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8');
    const input = await response.text();
    const { status, stderr } = spawnSync('promtool', ['check', 'metrics'], { input, encoding: 'utf8' });
    // Exit code 3 only objects to names, such as those of Apache ZooKeeper.
    expect(status === 0 || status === 3 ? '' : stderr).toBe('');
    const series: readonly string[] = input.match(/^[^#\n].*(?= \S+$)/gm) ?? [];
    expect(series.filter((one, at) => series.indexOf(one) !== at)).toEqual([]);
  }
});

test('metricsIn() finds the metrics and labels of a query', () => {
  const query =
    'sum by (le, queue) (rate(a_bucket{queue=~"x|y{",b!=""}[5m])) / 0.1 > c_total offset 10m or absent(d == 1)';
  expect(metricsIn(query)).toEqual([
    { metric: 'a_bucket', labels: ['le', 'queue', 'b'] },
    { metric: 'c_total', labels: ['le', 'queue'] },
    { metric: 'd', labels: [] },
  ]);
});
