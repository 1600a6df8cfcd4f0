import { spawnSync } from 'node:child_process';
import { appendFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect as openClient } from '@reeve/client';
import { connect, type Reeve } from '@reeve/sdk';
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
import { reeve as command } from '../fleet.ts';

// Each test causes a real failure and scrapes the real processes. promtool then replays that scrape for an hour of
// virtual time, so no test waits for the `for:` period of a rule. The tests build on each other.

jest.setTimeout(180_000);

const RULES = fileURLToPath(new URL('../../../deploy/prometheus/reeve.rules.yaml', import.meta.url));
const DASHBOARD = fileURLToPath(new URL('../../../deploy/grafana/reeve.json', import.meta.url));
const hasPromtool = spawnSync('promtool', ['--version']).status === 0;

/** monitoring.test.ts causes the first. The others need `reeve serve`, a backup schedule, a database, or damaged data. */
const NOT_CAUSED_HERE = [
  // zookeeper-capacity.test.ts checks their series.
  'ReeveZooKeeperNearlyFull',
  'ReeveZooKeeperFull',
  ...['ReeveCertificateExpiring', 'ReeveComponentDown', 'ReeveBackupFailing', 'ReeveBackupStale'],
  ...['ReeveOutboxRelayDown', 'ReeveOutboxLate', 'ReeveOutboxInvalidRows'],
  ...['ReeveReplicasDiffer', 'ReeveReplicasDiffered', 'ReeveReplicationCorrupted'],
];

interface Rules {
  readonly groups: readonly { readonly rules: readonly { readonly alert: string }[] }[];
}

interface Dashboard {
  readonly panels: readonly { readonly title: string; readonly targets?: readonly { readonly expr: string }[] }[];
}

interface Expectation {
  /** Exactly these alerts fire. */
  readonly alerts: readonly string[];
  /** These dashboard panels show a value above 0. */
  readonly redPanels?: readonly string[];
  /** Whether counters stay constant in the replay. By default they keep growing. */
  readonly isStalled?: boolean;
}

const { panels } = JSON.parse(readFileSync(DASHBOARD, 'utf8')) as Dashboard;
const urls: string[] = [];
const causedAlerts = new Set<string>();
let ensemble: Ensemble;
let reeve: Reeve;
let master: TestProcess;

async function startService(...args: readonly string[]): Promise<TestProcess> {
  const argv = command(...args, '--connect', ensemble.connect, '--metrics-port', '0', '--json');
  const service = await startProcess(argv, { ready: /"metricsPort":\d+/, readyDeadlineMs: 60_000 });
  urls.push(`http://127.0.0.1:${/"metricsPort":(\d+)/.exec(service.stdout)?.[1]}/metrics`);
  return service;
}

async function startHistory(...args: readonly string[]): Promise<TestProcess> {
  const argv = command('history', '--connect', ensemble.connect, ...args, '--port', '0', '--json');
  const history = await startProcess(argv, { ready: /"port":\d+/, readyDeadlineMs: 60_000 });
  urls.push(`http://127.0.0.1:${/"port":(\d+)/.exec(history.stdout)?.[1]}/metrics`);
  return history;
}

/** Returns all samples of the processes that are up, with the `instance` label that Prometheus would add. */
async function scrape(): Promise<readonly (readonly [series: string, value: number])[]> {
  const fetchText = async (url: string) => (await fetch(url)).text();
  const texts = await Promise.all(urls.map((url) => fetchText(url).catch(() => '')));
  return texts.flatMap((text, instance) =>
    [...text.matchAll(/^(?!nodejs_|jvm_|process_)(\w+)(?<!_bucket)(?:\{(.*)\})? ([\d.]+)$/gm)].map(
      ([, name, labels = '', value]) => [`${name}{instance="${instance}",${labels}}`, Number(value)] as const,
    ),
  );
}

/** Replays the current metrics. Returns promtool's report if the expectation fails, otherwise an empty string. */
async function replay({ alerts, redPanels = [], isStalled = false }: Expectation): Promise<string> {
  const series = (await scrape()).map(([name, value]) => {
    const isWaiting = /^reeve_(queue_oldest_ready|history_lag)_seconds/.test(name) && value > 0;
    const isAge = isWaiting || (isStalled && name.startsWith('reeve_progress_age_seconds'));
    const growth = isAge ? 60 : name.includes('_total{') && !isStalled ? value : 0;
    return { series: name, values: `${value}+${growth}x70` };
  });
  const checks = [
    {
      expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
      exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}"}`, value: 1 })),
    },
    ...redPanels.map((title) => {
      const query = panels.find((panel) => panel.title === title)?.targets?.[0]?.expr.replaceAll(/\$\w+/g, '.*');
      return { expr: `(${query}) > bool 0`, exp_samples: [{ labels: '{}', value: 1 }] };
    }),
  ];
  const file = join(temporaryDirectory(), 'test.yaml');
  const tests = [
    { interval: '1m', input_series: series, promql_expr_test: checks.map((check) => ({ ...check, eval_time: '65m' })) },
  ];
  writeFileSync(file, JSON.stringify({ rule_files: [RULES], evaluation_interval: '1m', tests }));
  // A synchronous run could block this process for longer than its sessions last.
  const promtool = new TestProcess(['promtool', 'test', 'rules', file], {});
  return (await promtool.exited).code === 0 ? '' : promtool.stdout + promtool.stderr;
}

async function expectEventually(expectation: Expectation): Promise<void> {
  let report = 'not replayed';
  const isMet = async () => {
    report = await replay(expectation);
    return report === '';
  };
  await eventually(isMet, { what: 'the alerts match', deadlineMs: 40_000 }).catch(() => undefined);
  expect(report).toBe('');
  for (const alert of expectation.alerts) causedAlerts.add(alert);
}

(hasPromtool ? describe : describe.skip)('alert rules and dashboard', () => {
  beforeAll(async () => {
    const ports = await Promise.all([freePort(), freePort(), freePort()]);
    urls.push(...ports.map((port) => `http://127.0.0.1:${port}/metrics`));
    const provider = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider';
    const withMetrics = (configFile: string) => {
      const lines = [`className=${provider}`, `httpPort=${ports.pop()}`, 'httpHost=127.0.0.1'];
      appendFileSync(configFile, lines.map((line) => `metricsProvider.${line}\n`).join(''));
      // This gives a capacity of 8 MiB.
      appendFileSync(configFile, 'memoryLimitInMb=128\n');
      return command('coordinator', '--config', configFile);
    };
    ensemble = await startEnsemble({ name: 'Reeve', command: withMetrics });
    [master] = await Promise.all([startService('master'), startService('worker', '--commands')]);
    reeve = await connect({ connect: ensemble.connect });
  });

  test('a healthy cluster fires no alert', async () => {
    await (await reeve.submitCommand(['true'])).finished();
    await expectEventually({ alerts: [] });
  });

  test('a filling coordinator fires a warning, and then a critical alert', async () => {
    const client = await openClient({ servers: ensemble.connect });
    await client.create('/filler', null);
    const fill = (name: number) => client.create(`/filler/${name}`, Buffer.alloc(512 * 1024));
    for (let name = 0; name < 13; name += 1) await fill(name);
    await expectEventually({ alerts: ['ReeveCoordinatorNearlyFull'] });
    for (let name = 13; name < 15; name += 1) await fill(name);
    await expectEventually({ alerts: ['ReeveCoordinatorFull'] });
    for (const name of await client.getChildren('/filler')) await client.delete(`/filler/${name}`);
    await client.close();
  });

  test('history that cannot write fires the failure and lag alerts', async () => {
    const history = await startHistory('--data-dir', temporaryDirectory(), '--min-free', '900000G');
    await expectEventually({ alerts: ['ReeveHistoryFailing', 'ReeveHistoryBehind', 'ReeveBlobStoreFailing'] });
    await history.stop(20_000);
  });

  test('a blob store that has lost data fires an alert', async () => {
    const directory = temporaryDirectory();
    const history = await startHistory('--data-dir', directory, '--min-free', '0', '--blobs', 'disk');
    const task = await reeve.submit('large', 'x'.repeat(300_000), { delay: '1d' });
    rmSync(join(directory, 'blobs/default'), { recursive: true });
    await expectEventually({ alerts: ['ReeveBlobsLost'] });
    await task.cancel();
    // A finished task still counts, because it can be retried.
    await new TestProcess(command('history', 'accept-loss', '--connect', ensemble.connect), {}).exited;
    await expectEventually({ alerts: [] });
    await history.stop(20_000);
    await expectEventually({ alerts: ['ReeveHistoryMissing'] });
    await new TestProcess(command('history', 'disable', '--connect', ensemble.connect), {}).exited;
  });

  test('a queue without a worker fires the worker, latency and progress alerts', async () => {
    const task = await reeve.submitCommand(['true'], { queue: 'unserved' });
    await expectEventually({
      alerts: ['ReeveNobodyCanRunIt', 'ReeveQueueIsLate', 'ReeveNothingFinishes'],
      redPanels: ['Tasks without a worker', 'Queues with high latency'],
      isStalled: true,
    });
    await task.cancel();
  });

  test('failed and lost tasks, skipped runs and an unplaced fleet fire their alerts', async () => {
    const doomed = await startService('worker', '--commands', '--queues', 'doomed', '--session-timeout', '4s');
    const marker = join(temporaryDirectory(), 'started');
    const lost = await reeve.submitCommand(['sh', '-c', 'touch "$0"; exec sleep 30', marker], {
      queue: 'doomed',
      repeat: 'once',
    });
    await eventually(() => existsSync(marker), { what: 'the task is running', deadlineMs: 30_000 });
    doomed.kill('SIGKILL');
    expect(await lost.finished({ timeoutMs: 30_000 })).toMatchObject({ outcome: 'lost' });
    for (let failures = 0; failures < 5; failures += 1) await reeve.submitCommand(['false']);
    await reeve.schedules.put('overlapping', { everyMs: 1_000, overlap: 'skip', task: { argv: ['sleep', '3'] } });
    const fleet = join(temporaryDirectory(), 'fleet.yaml');
    writeFileSync(fleet, JSON.stringify({ fleet: 'unplaced', commands: true, count: 2 }));
    await new TestProcess(command('fleet', 'apply', fleet, '--no-wait', '--connect', ensemble.connect), {}).exited;
    await expectEventually({
      alerts: ['ReeveHandlerFails', 'ReeveTaskLost', 'ReeveTicksSkipped', 'ReeveFleetNeedsMachines'],
      redPanels: ['Lost tasks (last hour)', 'Skipped runs (last hour)'],
    });
    await reeve.close();
  });

  test('losing every master fires an alert and shows on the dashboard', async () => {
    master.kill('SIGKILL');
    await expectEventually({
      alerts: ['ReeveNobodyDecides'],
      redPanels: ['Namespaces without a primary'],
      isStalled: true,
    });
  });

  test.each([
    [0, 'one coordinator', 'ReeveCoordinatorMissing'],
    [1, 'the quorum', 'ReeveCoordinatorTakesNoWrites'],
    [2, 'every coordinator', 'ReeveCoordinatorsDown'],
  ])('%i: losing %s fires %s', async (member, _, alert) => {
    await ensemble.members[member]?.stop();
    await expectEventually({
      alerts: ['ReeveNobodyDecides', alert],
      redPanels: ['Unavailable coordinators'],
      isStalled: true,
    });
  });

  test('every alert was caused by a test, and has a case for promtool', () => {
    const { groups } = parse(readFileSync(RULES, 'utf8')) as Rules;
    const alerts = groups.flatMap(({ rules }) => rules.map(({ alert }) => alert));
    expect(new Set([...causedAlerts, ...NOT_CAUSED_HERE])).toEqual(new Set(alerts));
    const cases = readFileSync(new URL('../fixtures/rules-test.yaml', import.meta.url), 'utf8');
    expect(alerts.filter((alert) => !cases.includes(`alertname="${alert}"`))).toEqual([]);
  });
});
