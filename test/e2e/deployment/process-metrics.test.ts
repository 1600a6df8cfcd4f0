import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { type Engine, eventually, startProcess, startReeveCoordinator, TestProcess } from '@reeve/testkit';
import { startConsole } from '../console-stage.ts';
import { reeve } from '../fleet.ts';

/** A process and its metrics URL. */
interface Served {
  readonly process: TestProcess;
  readonly url: string;
}

let engine: Engine;
let master: Served;
let worker: Served;

async function served(...words: readonly string[]): Promise<Served> {
  const place = ['--connect', engine.address, '--metrics-port', '0', '--json'];
  const process = await startProcess(reeve(...words, ...place), { ready: /"metricsPort":\d+/ });
  const port = /"metricsPort":(\d+)/.exec(process.stdout)?.[1];
  return { process, url: `http://127.0.0.1:${port}` };
}

/** Scrapes Reeve's metrics, keyed by name and labels. */
async function figures({ url }: Served): Promise<ReadonlyMap<string, number>> {
  const lines = (await (await fetch(`${url}/metrics`)).text()).split('\n');
  const ours = lines.flatMap((line) => /^(reeve_.+) (\S+)$/.exec(line) ?? []);
  return new Map(ours.flatMap((_, at) => (at % 3 === 0 ? [[ours[at + 1] as string, Number(ours[at + 2])]] : [])));
}

async function health({ url }: Served): Promise<string> {
  const answer = await fetch(`${url}/healthz`);
  return `${answer.status} ${(await answer.text()).trim()}`;
}

async function submit(...words: readonly string[]): Promise<void> {
  await new TestProcess(reeve('submit', '--connect', engine.address, ...words), {}).exited;
}

beforeAll(async () => {
  engine = await startReeveCoordinator();
  [master, worker] = await Promise.all([served('master'), served('worker', '--commands', '--slots', '3')]);
}, 60_000);

describe('masters and workers', () => {
  test('export task outcomes, durations and backlogs', async () => {
    await submit('--wait', '--', 'true');
    await submit('--wait', '--', 'false');
    await submit('--queue', 'nobody', '--', 'true');
    await submit('--queue', 'nobody', '--delay', '1h', '--', 'true');
    const ofWorker = await figures(worker);
    expect(Object.fromEntries(ofWorker)).toMatchObject({
      'reeve_worker_tasks_finished_total{queue="default",outcome="succeeded"}': 1,
      'reeve_worker_tasks_finished_total{queue="default",outcome="failed"}': 1,
      'reeve_worker_attempt_duration_seconds_count{queue="default",result="failed"}': 1,
      'reeve_worker_task_wait_seconds_count{queue="default"}': 2,
      reeve_worker_slots: 3,
      reeve_worker_attempts_running: 0,
      'reeve_tasks_finished_total{reeve_namespace="default",namespace="default",queue="default",handler="(command)",outcome="failed"}': 1,
      'reeve_attempts_total{reeve_namespace="default",namespace="default",queue="default",handler="(command)",error=""}': 1,
      'reeve_attempts_total{reeve_namespace="default",namespace="default",queue="default",handler="(command)",error="command_failed"}': 1,
    });
    const waiting = async () => {
      const told = await figures(master);
      return told.get('reeve_master_tasks_waiting{queue="nobody",state="delayed"}') === 1 ? told : undefined;
    };
    const ofMaster = await eventually(waiting, { what: 'the primary has loaded the waiting tasks' });
    expect(Object.fromEntries(ofMaster)).toMatchObject({
      reeve_master_primary: 1,
      reeve_master_epoch: 1,
      reeve_master_slots: 3,
      'reeve_master_tasks_waiting{queue="default",state="ready"}': 0,
      'reeve_master_tasks_waiting{queue="nobody",state="ready"}': 1,
      'reeve_primary{reeve_namespace="default",namespace="default"}': 1,
      'reeve_tasks{reeve_namespace="default",namespace="default",queue="nobody",state="ready"}': 1,
      'reeve_tasks_blocked{reeve_namespace="default",namespace="default",queue="nobody",reason="queue_not_served"}': 1,
      'reeve_workers{reeve_namespace="default",namespace="default",fleet="default",state="accepting"}': 1,
      'reeve_slots{reeve_namespace="default",namespace="default",fleet="default",state="free"}': 3,
    });
    expect(
      ofMaster.get('reeve_queue_oldest_ready_seconds{reeve_namespace="default",namespace="default",queue="nobody"}'),
    ).toBeGreaterThan(0);
    const submitted = async () =>
      (await figures(master)).get(
        'reeve_tasks_submitted_total{reeve_namespace="default",namespace="default",queue="nobody"}',
      ) === 2;
    await eventually(submitted, { what: 'the submitted tasks are counted' });
  }, 60_000);

  test('export only documented metrics', async () => {
    const page = readFileSync(new URL('../../../docs/reference/metrics.md', import.meta.url), 'utf8');
    const rows = page.split('\n').filter((line) => line.startsWith('| `reeve_'));
    const explained = rows.flatMap((row) => (row.split('|')[1] ?? '').match(/reeve_(?!coordinator|history)\w+/g) ?? []);
    const texts = await Promise.all([master, worker].map(async ({ url }) => (await fetch(`${url}/metrics`)).text()));
    const console = await startConsole(engine.address, { readCertificates: () => [] });
    const { body } = await console.send('/metrics', { headers: { authorization: `Bearer ${console.readOnlyKey}` } });
    const told = [...[...texts, body].join('\n').matchAll(/^# TYPE (reeve_\S+) /gm)].map(([, name]) => name);
    // The process that finishes a task counts it.
    expect(explained.toSorted()).toEqual([...new Set(told)].toSorted());
  });

  test("the console's metrics need an API key", async () => {
    const console = await startConsole(engine.address);
    expect((await console.send('/metrics')).status).toBe(401);
    expect((await console.send('/healthz')).body).toBe('ok\n');
  });

  test('fail to start if the metrics port is taken or missing', async () => {
    const { port } = new URL(worker.url);
    const cases = [
      [['worker', '--commands', '--metrics-port', port], 5, `127.0.0.1:${port}: the port is in use`],
      [['master', '--metrics-port', port], 5, '(--metrics-port)'],
      [['master', '--metrics-host', '127.0.0.1'], 2, 'Add --metrics-port'],
    ] as const;
    const checks = cases.map(async ([words, code, says]) => {
      const refused = new TestProcess(reeve(...words, '--connect', engine.address), {});
      expect((await refused.exited).code).toBe(code);
      expect(refused.stderr).toContain(says);
    });
    await Promise.all(checks);
  }, 30_000);

  test('are healthy only while they have a session', async () => {
    const both = () => Promise.all([health(master), health(worker)]);
    expect(await both()).toEqual(['200 ok', '200 ok']);
    await engine.kill();
    const away = '503 not connected to a coordinator';
    await eventually(async () => (await both()).join() === `${away},${away}`, {
      what: 'both report the disconnection',
    });
    for (const { url } of [master, worker]) expect((await fetch(`${url}/healthz?check=live`)).status).toBe(200);
    await engine.start();
    await eventually(async () => (await both()).join() === '200 ok,200 ok', { what: 'both are healthy again' });
  }, 60_000);
});
