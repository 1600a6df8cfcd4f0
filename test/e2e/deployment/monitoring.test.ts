import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, jest, test } from '@jest/globals';
import { connect } from '@reeve/sdk';
import { atTestEnd, eventually, freePort, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { type Certificate, createAuthority, issueCertificate } from '../../../apps/hosts/src/certificates.ts';
import { describeWith } from '../../interop/foreign-cases.ts';
import { POSTGRES, startPostgres } from '../../interop/postgres.ts';
import { reeve as command } from '../fleet.ts';
import { startPrometheus } from './prometheus.ts';

// A real Prometheus scrapes the servers, and no worker.

jest.setTimeout(300_000);

const hasPrometheus = spawnSync('prometheus', ['--version']).status === 0;
const DAY_MS = 86_400_000;

/** The processes of one cluster, and the addresses of their metrics. */
class Cluster {
  readonly targets: string[] = [];
  readonly env: Record<string, string> = {};
  readonly directory = temporaryDirectory();
  #console: { readonly url: string; readonly token: string } | undefined;

  write(name: string, text: string): string {
    writeFileSync(join(this.directory, name), text);
    return join(this.directory, name);
  }

  async addTarget(): Promise<string> {
    const port = await freePort();
    this.targets.push(`127.0.0.1:${port}`);
    return String(port);
  }

  async start(...words: readonly string[]): Promise<TestProcess> {
    const options = { env: this.env, ready: /"pid":\d+/, readyDeadlineMs: 60_000 };
    return await startProcess(command(...words, '--json'), options);
  }

  async startCoordinator(...flags: readonly string[]): Promise<void> {
    const port = String(await freePort());
    const metrics = ['--metrics-port', await this.addTarget()];
    await this.start('coordinator', '--data-dir', temporaryDirectory(), '--port', port, ...metrics, ...flags);
    this.env.REEVE_CONNECT = `127.0.0.1:${port}`;
  }

  async startMaster(): Promise<void> {
    await this.start('master', '--session-timeout', '4s', '--metrics-port', await this.addTarget());
  }

  async startConsole(...flags: readonly string[]): Promise<void> {
    const port = await freePort();
    await this.start('console', '--port', String(port), ...flags);
    const { key: token } = await this.run('token', 'create', 'monitor', '--may', 'read');
    this.#console = { url: `http://127.0.0.1:${port}`, token };
  }

  /** Starts `reeve serve` three times. The first has history. */
  async serve(): Promise<void> {
    const place = async (id: number) => {
      const [port, peerPort, electionPort] = await Promise.all([freePort(), freePort(), freePort()]);
      return { id, host: '127.0.0.1', port, peerPort, electionPort };
    };
    const members = await Promise.all([1, 2, 3].map(place));
    const serveMember = async ({ id }: { readonly id: number }) => {
      const [dataDir, http] = [temporaryDirectory(), { port: Number(await this.addTarget()) }];
      const history = id === 1 && { dataDir: temporaryDirectory(), minFree: '0' };
      const config = {
        id,
        members,
        dataDir,
        http,
        history,
        metrics: { public: true },
        master: { sessionTimeout: '4s' },
      };
      const server = await this.start('serve', '--config', this.write(`${id}.yaml`, JSON.stringify(config)));
      // Its components would outlive a kill, and write to their directories.
      atTestEnd(async () => void (await server.stop(60_000)));
    };
    await Promise.all(members.map(serveMember));
    this.env.REEVE_CONNECT = members.map(({ host, port }) => `${host}:${port}`).join();
    this.#console = { url: `http://${this.targets[0]}`, token: '' };
  }

  async run(...words: readonly string[]) {
    const running = new TestProcess(command(...words, '--json'), { env: this.env });
    const { code } = await running.exited;
    return { exitCode: code, ...JSON.parse(running.stdout || '{}') };
  }

  /** Waits until `status --check` reports one problem for each pattern. */
  async awaitProblems(...patterns: readonly RegExp[]): Promise<void> {
    const expected = {
      exitCode: patterns.length === 0 ? 0 : 1,
      problems: patterns.map((one) => expect.stringMatching(one)),
    };
    const matches = async () => {
      const { exitCode, problems } = await this.run('status', '--check');
      expect({ exitCode, problems }).toEqual(expected);
      return true;
    };
    await eventually(matches, { what: `the check reports [${patterns}]`, deadlineMs: 120_000, intervalMs: 2_000 });
  }

  async awaitConsoleProblems(code: string, count: number): Promise<void> {
    const { url, token } = this.#console ?? {};
    const matches = async () => {
      const text = await (await fetch(`${url}/metrics`, { headers: { authorization: `Bearer ${token}` } })).text();
      const found = new RegExp(`^reeve_console_problems\\{.*code="${code}".* (\\d+)$`, 'm').exec(text)?.[1] ?? 0;
      return text.includes('reeve_console_tasks{') && Number(found) === count;
    };
    await eventually(matches, { what: `the console has ${count} of ${code}`, deadlineMs: 30_000, intervalMs: 500 });
  }
}

async function startSeparately(cluster: Cluster): Promise<void> {
  await cluster.startCoordinator();
  await Promise.all([cluster.startMaster(), cluster.startMaster()]);
  await cluster.startConsole();
}

const GOOD_RELEASE = 'export const busy = () => 1; export const mail = () => 1;';
const BAD_RELEASE = 'export const busy = () => 1; export const mail = () => { throw new Error("bug"); };';

/** Issues certificates that have ten days left of their ten years. */
async function inThePast<T>(issue: () => Promise<T>): Promise<T> {
  const now = new Date(Date.now() + 10 * DAY_MS);
  jest.useFakeTimers({ now: now.setFullYear(now.getFullYear() - 10), doNotFake: ['nextTick', 'setImmediate'] });
  return await issue().finally(() => jest.useRealTimers());
}

(hasPrometheus ? describe : describe.skip)('status --check, the console and the alerts', () => {
  test.each([
    ['separate processes', startSeparately],
    ['reeve serve', (cluster: Cluster) => cluster.serve()],
  ])(
    'of %s are quiet under load, and follow a bad release through a failover and its fix',
    async (kind, startServers) => {
      const cluster = new Cluster();
      await startServers(cluster);
      const deploy = (name: string, code: string) =>
        cluster.start('worker', '--handlers', cluster.write(`${name}.mjs`, code), '--concurrency', '4');
      const good = await deploy('good', GOOD_RELEASE);
      const reeve = await connect({ connect: cluster.env.REEVE_CONNECT ?? '' });
      atTestEnd(() => reeve.close());
      // It keeps the number of ready tasks above 0, as a backlog does.
      const waiting = await reeve.submit('busy', null, { queue: 'held' });
      let submits = 0;
      const load = setInterval(() => {
        submits += 1;
        reeve.submit(submits % 20 === 0 ? 'mail' : 'busy', null).catch(() => undefined);
      }, 45);
      atTestEnd(() => clearInterval(load));
      const prometheus = await startPrometheus(cluster.targets);
      await prometheus.awaitFiring('ReeveNobodyCanRunIt');
      expect(await prometheus.query('ALERTS{alertname="ReeveNothingFinishes"}')).toEqual([]);
      await waiting.cancel();
      await Promise.all([prometheus.awaitFiring(), cluster.awaitProblems()]);

      const bad = await deploy('bad', BAD_RELEASE);
      await good.stop(20_000);
      const failing = /^Handler mail is failing/;
      await Promise.all([prometheus.awaitFiring('ReeveHandlerFails'), cluster.awaitProblems(failing)]);
      await cluster.awaitConsoleProblems('handler_failing', 1);

      // Without further attempts, the next primary can know of the failures only from this one.
      await cluster.run('handlers', 'pause', 'mail');
      const { primary } = await reeve.status();
      process.kill(primary?.pid ?? Number.NaN, 'SIGKILL');
      const hasSuccessor = async () => (await prometheus.query(`reeve_master_epoch > ${primary?.epoch}`)).length > 0;
      await eventually(hasSuccessor, { what: 'another master is primary', deadlineMs: 60_000 });
      const components = await prometheus.query('reeve_component_up{reeve_component="master"}');
      expect(components).toHaveLength(kind === 'reeve serve' ? 3 : 0);
      // Prometheus may still have the last sample of the killed primary.
      const ofSuccessor = `reeve_handler_failing and on(instance) reeve_master_epoch > ${primary?.epoch}`;
      expect(await prometheus.query(ofSuccessor)).toMatchObject([{ handler: 'mail' }]);
      await Promise.all([prometheus.awaitFiring('ReeveHandlerFails'), cluster.awaitProblems(failing)]);

      await cluster.run('handlers', 'set', 'mail', '--max-failure-rate', '100%');
      await Promise.all([prometheus.awaitFiring(), cluster.awaitProblems()]);
      await cluster.run('handlers', 'set', 'mail', '--max-failure-rate', 'none');
      await cluster.awaitProblems(failing);

      await deploy('fixed', GOOD_RELEASE);
      await bad.stop(20_000);
      await cluster.run('handlers', 'resume', 'mail');
      await cluster.awaitProblems();
      await Promise.all([prometheus.awaitFiring(), cluster.awaitConsoleProblems('handler_failing', 0)]);
    },
  );

  test('report workers that crash-loop, and durable tasks whose resumptions or steps fail', async () => {
    const cluster = new Cluster();
    await cluster.startCoordinator();
    await cluster.startMaster();
    const code = `import { durableHandler } from ${JSON.stringify(new URL('../../../dist/index.js', import.meta.url).href)};
      export const crash = () => { process.kill(process.ppid, 'SIGKILL'); return new Promise(() => {}); };
      export const resume = durableHandler({ name: 'resume', run: async (_, context) => { await context.sleep('nap', '3s'); throw new Error('bug'); } });
      export const step = durableHandler({ name: 'step', run: (_, context) => context.step('pay', () => { throw new Error('bug'); }) });`;
    const handlers = ['--handlers', cluster.write('handlers.mjs', code)];
    await cluster.start('worker', ...handlers);
    const reeve = await connect({ connect: cluster.env.REEVE_CONNECT ?? '' });
    atTestEnd(() => reeve.close());
    for (let n = 0; n < 5; n += 1) {
      await reeve.submit('crash', null, { queue: 'crashing' });
      for (const handler of ['resume', 'step']) await reeve.submit(handler, null, { retries: 100, backoff: '10m' });
    }
    const crashing = ['worker', ...handlers, '--queues', 'crashing', '--concurrency', '5', '--session-timeout', '4s'];
    for (let crashes = 0; crashes < 3; crashes += 1)
      await new TestProcess(command(...crashing), { env: cluster.env }).exited;
    const listFailing = async () => {
      const { failingHandlers = [] } = await reeve.status();
      return failingHandlers.length === 3 && failingHandlers.map(({ handler, error }) => `${handler} ${error}`).sort();
    };
    const failing = await eventually(listFailing, { what: 'all three handlers are reported', deadlineMs: 90_000 });
    expect(failing).toEqual(['crash worker_lost', 'resume handler_failed', 'step step_failed']);
  });

  test('report expiring certificates with their files, until they are renewed', async () => {
    const cluster = new Cluster();
    const oldAuthority = await inThePast(() => createAuthority('Old CA'));
    const authority = await createAuthority('CA');
    const install = (name: string, { key, certificate }: Certificate) => cluster.write(name, key + certificate);
    const issueOld = (host: string) => inThePast(() => issueCertificate(host, authority));
    const [server, history, proxy] = [
      install('server.pem', await issueOld('127.0.0.1')),
      install('history.pem', await issueOld('history')),
      install('proxy.pem', await issueOld('proxy')),
    ];
    const renewed = await issueCertificate('127.0.0.1', authority);
    const [client, ca] = [
      install('client.pem', renewed),
      cluster.write('ca.pem', authority.certificate + oldAuthority.certificate),
    ];
    await cluster.startCoordinator('--tls-cert', server, '--tls-key', server, '--tls-ca', ca);
    Object.assign(cluster.env, { REEVE_TLS_CA: ca, REEVE_TLS_CERT: client, REEVE_TLS_KEY: client });
    await cluster.startMaster();
    await Promise.all([
      cluster.start('worker', '--commands'),
      cluster.start(
        'history',
        '--data-dir',
        temporaryDirectory(),
        '--min-free',
        '0',
        '--port',
        '0',
        '--cert-file',
        history,
        '--key-file',
        history,
      ),
      cluster.startConsole('--watch-certificate', proxy),
    ]);
    const prometheus = await startPrometheus(cluster.targets);
    await cluster.awaitProblems(...Array(4).fill(/^Certificate CN=.* expires at/));
    const { problems } = await cluster.run('status', '--check');
    for (const file of [server, history, proxy, ca]) expect(problems.join()).toContain(file);
    await cluster.awaitConsoleProblems('certificate_expiring', 4);
    await prometheus.awaitFiring('ReeveCertificateExpiring', 'ReeveCertificateExpiring');
    for (const name of ['server.pem', 'history.pem', 'proxy.pem']) install(name, renewed);
    cluster.write('ca.pem', authority.certificate);
    await cluster.awaitProblems();
    await Promise.all([prometheus.awaitFiring(), cluster.awaitConsoleProblems('certificate_expiring', 0)]);
  });

  describeWith('postgresql', POSTGRES)('with PostgreSQL', () => {
    test('report a missing history standby, until an operator gives it up', async () => {
      const cluster = new Cluster();
      await startSeparately(cluster);
      await cluster.start('worker', '--commands');
      const database = `postgres://postgres@127.0.0.1:${await startPostgres()}/postgres`;
      const startHistory = (...flags: string[]) =>
        cluster.start('history', '--database', database, '--port', '0', ...flags);
      const first = await startHistory();
      const prometheus = await startPrometheus(cluster.targets);
      await Promise.all([prometheus.awaitFiring(), cluster.awaitProblems()]);
      const second = await startHistory();
      expect(await cluster.run('history', 'forget-standby')).toMatchObject({ exitCode: 5 });
      await first.stop(20_000);
      await Promise.all([
        prometheus.awaitFiring('ReeveHistoryMissing'),
        cluster.awaitProblems(/standby is missing: 1 of 2/),
      ]);
      await cluster.awaitConsoleProblems('history_standby_missing', 1);
      expect(await cluster.run('history', 'forget-standby')).toMatchObject({ exitCode: 0 });
      await Promise.all([prometheus.awaitFiring(), cluster.awaitProblems()]);
      await second.stop(20_000);
      await startHistory('--expect-processes', '2');
      await cluster.awaitProblems(/standby is missing: 1 of 2/);
      expect((await cluster.run('status')).problems).toContainEqual(
        expect.objectContaining({ advice: expect.stringContaining('lower --expect-processes') }),
      );
    });
  });
});
