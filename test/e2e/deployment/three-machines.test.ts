import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { Example } from '../documentation/page.ts';
import {
  DEPLOY_LEDGER,
  describeMachines,
  Network,
  RUN_LARGE,
  readSteps,
  STEP_MS_MAX,
  SUBMIT_LARGE,
} from '../machines/network.ts';

jest.setTimeout(STEP_MS_MAX + 10_000);

/** The default is the location that `.ci/install-peers` installs to. */
const WEED = process.env.REEVE_WEED ?? join(homedir(), '.cache/reeve-s3/bin/weed');
const hasPeers = existsSync(WEED) && existsSync('/lib/systemd/system/prometheus.service');
if (!hasPeers) process.stderr.write("SKIPPED: the page about three machines needs SeaweedFS and Debian's Prometheus\n");

/** The reader's bucket, on the terminal's address. */
const START_S3 = `mkdir $WORLD/s3
echo '{"identities": [{"name": "reeve", "credentials": [{"accessKey": "KEY_ID", "secretKey": "SECRET"}], "actions": ["Admin"]}]}' > $WORLD/s3/users.json
${WEED} server -dir=$WORLD/s3 -ip=10.0.0.254 -master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=30 \\
  -s3 -s3.port.iceberg=0 -s3.config=$WORLD/s3/users.json > $WORLD/s3.log 2>&1 &
until curl -sf -X PUT --aws-sigv4 aws:amz:eu-west-1:s3 --user KEY_ID:SECRET -H x-amz-content-sha256:UNSIGNED-PAYLOAD \\
  http://10.0.0.254:8333/my-bucket; do sleep 0.5; done`;
const REGION = 'AWS_REGION=eu-west-1\n';
const ENDPOINT = 'AWS_ENDPOINT_URL=http://10.0.0.254:8333\nAWS_EC2_METADATA_DISABLED=true\n';

const steps = readSteps('three-machines.md').map((step) => ({
  ...step,
  source: step.source.replace(REGION, REGION + ENDPOINT),
}));
const restoring = readSteps('runbook.md').find(({ title }) => title === 'Restore to new hosts') as Example;

test('the page about three machines has at most 800 words', () => {
  const page = readFileSync(new URL('../../../docs/operations/three-machines.md', import.meta.url), 'utf8');
  expect(page.trim().split(/\s+/).length).toBeLessThanOrEqual(800);
});

(hasPeers ? describeMachines : describe.skip)('the page about three machines', () => {
  let network: Network;

  /** Waits until Prometheus has a result for the expression, and returns the values of one of its labels. */
  async function awaitSeries(expression: string, label: string): Promise<readonly string[]> {
    const query = `promtool query instant -o json http://$monitor:9090 '${expression}'`;
    const printed = await network.run(
      `for _ in {1..90}; do ${query} 2>/dev/null | grep -q metric && break; sleep 1; done; ${query}`,
    );
    return (JSON.parse(printed) as { metric: Record<string, string> }[])
      .map(({ metric }) => `${metric[label]}`)
      .toSorted();
  }

  const awaitTargets = () => awaitSeries('up == 1 and on () count(up == 1) == 3 and on () count(up) == 3', 'instance');

  beforeAll(async () => {
    network = await Network.start();
    await network.run(`switch-on monitor 10.0.0.9\n${START_S3}`);
  });

  test.each(steps)('$title prints the documented output', (step) => network.follow(step));

  test('Prometheus scrapes every component and fleet worker, and has the rules', async () => {
    expect(await awaitTargets()).toEqual(['10.0.0.1:7338', '10.0.0.2:7338', '10.0.0.3:7338']);
    const components = await awaitSeries('min by (reeve_component) (reeve_component_up) == 1', 'reeve_component');
    expect(components).toEqual(['agent', 'backup', 'console', 'coordinator', 'history', 'master']);
    expect(await awaitSeries('count by (fleet) (process_start_time_seconds{worker!=""}) == 3', 'fleet')).toEqual([
      'greet',
    ]);
    expect(await network.run('curl -s http://$monitor:9090/api/v1/rules')).toContain('ReeveBackupStale');
    expect(await network.run('curl -s http://$monitor:9090/api/v1/alerts')).not.toContain('"firing"');
  });

  test('the console signs in over TLS', async () => {
    const link = (await network.run('npx reeve console link')).trim();
    expect(link).toMatch(/^https:\/\/10\.0\.0\.[123]:7338\/#/);
    expect(await network.run(`curl -sf --cacert cluster/ca.pem '${link}'`)).toContain('<html');
  });

  test("a task has no capabilities, and cannot read the servers' secrets or data", async () => {
    const script = `id -un; grep CapEff /proc/self/status; env | grep -c ^AWS_; find /etc/reeve /var/lib/reeve /var/lib/reeve-history -type f -readable | sort`;
    await network.run(`echo '{fleet: shell, commands: true, queues: [shell], roll: {healthyMs: 1s}}' > shell.yaml
      npx reeve fleet apply shell.yaml`);
    const printed = await network.run(`npx reeve submit --queue shell --wait -- sh -c '${script}' 2>/dev/null`);
    expect(printed).toBe(
      'reeve-agent\nCapEff:\t0000000000000000\n0\n/etc/reeve/agent.pem\n/etc/reeve/ca.pem\n/etc/reeve/myid\n/etc/reeve/zoo.cfg\n',
    );
    await network.run('npx reeve fleet delete shell; npx reeve fleet delete greet');
  });

  test('apply keeps an edit on a host, and checks new files before it stops anything', async () => {
    await network.run('ssh root@$b "cp /etc/reeve/zoo.cfg /opt; echo snapCount=5000 >> /etc/reeve/zoo.cfg"');
    expect(await network.fail('npx reeve cluster apply cluster')).toMatch(
      /zoo\.cfg was edited on 10\.0\.0\.2.*exit code 5/s,
    );
    await network.run(
      'ssh root@$b cp /opt/zoo.cfg /etc/reeve; cp -r cluster intact; echo "colour: red" >> cluster/$c/reeve.yaml',
    );
    expect(await network.fail('npx reeve cluster apply cluster')).toMatch(/on 10\.0\.0\.3: .*colour.*exit code 1/s);
    await network.run('cp intact/$c/reeve.yaml cluster/$c');
  });

  test('a rolling restart stops at the first unhealthy host, also when it is repeated', async () => {
    await network.run('for host in $a $b $c; do echo sasl:master:wrong > cluster/$host/master.auth; done');
    for (const _ of ['first', 'repeated']) {
      const printed = await network.fail('npx reeve cluster apply cluster --wait 8s');
      expect(printed).toMatch(/No further host was restarted.*exit code 1/s);
    }
    const listBroken =
      'for host in $a $b $c; do ssh root@$host grep -c wrong /etc/reeve/master.auth || true; done | sort';
    expect(await network.run(listBroken)).toBe('0\n0\n1\n');
    await network.run(`for host in $a $b $c; do cp intact/$host/master.auth cluster/$host; done
      sed -i 's/every: 1h/every: 1m/' cluster/$a/reeve.yaml
      npx reeve cluster apply cluster`);
  });

  test('a scheduled backup restores to three new hosts, after the loss of all three under load', async () => {
    await network.run(`${DEPLOY_LEDGER}\n${SUBMIT_LARGE}
      start_load; await_load; cp acknowledged saved/acknowledged
      since=$(date +%s%3N)
      newest_start() { (set -a; . s3.env; npx reeve backup list --from s3://my-bucket/reeve --json | head -n 1 | grep -oP '"at":\\K\\d+'); }
      until [ $(newest_start) -gt $((since + 1000)) ]; do sleep 2; done
      await_load; destroy $a $b $c; kill -KILL $producer
      switch-on d 10.0.0.4; switch-on e 10.0.0.5; switch-on f 10.0.0.6`);
    await network.follow(restoring);
    await network.run(`${RUN_LARGE}\nnpx reeve history verify`);
    const tasks = JSON.parse(await network.run('node load.mjs collect saved/acknowledged')) as {
      once: boolean;
      outcome: string;
    }[];
    expect(tasks.length).toBeGreaterThan(3);
    expect(tasks.filter(({ once, outcome }) => outcome !== 'succeeded' && !(once && outcome === 'lost'))).toEqual([]);
  });

  test('the restored cluster has its fleet, its roles and its monitoring', async () => {
    expect(await awaitSeries('up{instance=~"10.0.0.[456].*"} and on () count(up == 1) == 3', 'instance')).toHaveLength(
      3,
    );
    expect(await awaitTargets()).toEqual(['10.0.0.4:7338', '10.0.0.5:7338', '10.0.0.6:7338']);
    expect(
      await awaitSeries(
        'count by (fleet) (process_start_time_seconds{worker!="",instance=~"10.0.0.[456].*"}) == 3',
        'fleet',
      ),
    ).toEqual(['ledger']);
    expect(await network.fail('(set -a; . cluster/viewer.env; npx reeve submit child)')).toContain('exit code 5');
    await network.run('npx reeve status --check');
  });

  test("the cluster survives the loss of the leader's machine", async () => {
    const [, leader] = /healthy: leader (\S+):2281,/.exec(await network.run('npx reeve coordinator status')) ?? [];
    expect(await network.run(`destroy ${leader}; npx reeve submit parent --wait`)).toBe('7\n');
  });
});
