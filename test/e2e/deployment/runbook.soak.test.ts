import { beforeAll, expect, jest, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import type { Example } from '../documentation/page.ts';
import { readLedgers, witnessedOf } from '../ledger.ts';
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

const steps = readSteps('runbook.md');
const moving = steps.filter(({ title }) => title === 'Separate units');
/** The cluster starts with separate units. The test of the three-machine page restores to new hosts. */
const procedures = [
  ...moving,
  ...steps.filter((step) => !moving.includes(step) && step.title !== 'Restore to new hosts'),
];
const firstFailure = procedures.findIndex(({ title }) => title === 'Replace a machine');

/** A cluster as version 1.2 set it up, with options in its environment files. */
const SEPARATE_UNITS = `a=10.0.0.1 b=10.0.0.2 c=10.0.0.3
npm install ~/reeve-2.0.0.tgz
npx reeve init cluster --hosts $a,$b,$c
sed -i 's/--host /--blobs disk &/' cluster/*/history.env
rm -r cluster/prometheus_config cluster/10.*/{reeve.yaml,reeve.service,serve.env,metrics.token,*.auth}
for host in $a $b $c; do
  echo 'REEVE_AGENT_OPTIONS="--label zone=a"' >> cluster/$host/agent.env
  ssh root@$host '
    set -e
    npm install --prefix /opt/reeve/earlier ~/reeve-2.0.0.tgz
    ln -sfn earlier /opt/reeve/current
    cd /opt/reeve/current/node_modules/reeve/deploy/systemd
    systemd-sysusers $PWD/users.conf
    cp reeve-*.service /etc/systemd/system
    mkdir -p /etc/reeve /var/lib/reeve'
  scp -r cluster/$host/. root@$host:/etc/reeve
  ssh root@$host 'cd /etc/reeve && chown reeve tls.pem jaas.conf && chown reeve-agent agent.pem && cp myid /var/lib/reeve &&
    systemctl enable --now reeve-coordinator reeve-master reeve-agent'
done
set -a; . cluster/operator.env; set +a
npx reeve coordinator status --wait 1m
npx reeve access apply --roles cluster/roles.json
ssh root@$a systemctl enable --now reeve-history
scrape() { curl -sf -o /dev/null --cacert cluster/ca.pem -H "Authorization: Bearer $(cat $1/metrics.token)" https://$a:7338/metrics; }
save_ledger() { cat $WORLD/$1/var/lib/reeve-agent/*.ledger >> saved/$1.ledger || true; }`;

/** What happens outside the runbook before a step: the operator's other duties, and failures. */
const BEFORE: Readonly<Record<string, string>> = {
  'Separate units': SUBMIT_LARGE,
  'Before you start': `${RUN_LARGE}\nnpx reeve hosts list | grep -c zone=a | grep 3`,
  'Rotate passwords': `cp cluster/prometheus_config/metrics.token saved
    cp -r cluster early; npx reeve rotate passwords early
    (npx reeve rotate finish early || true) 2>&1 | grep 'would be locked out'`,
  'Rotate passwords (2)': 'stop_load; start_load; scrape saved; scrape cluster/prometheus_config',
  'Replace a disk': `npx reeve history status
    scrape cluster/prometheus_config
    if scrape saved; then false; fi
    if (set -a; . saved/viewer.env; npx reeve status); then false; fi
    if npx reeve coordinator status --tls-ca saved/ca.pem; then false; fi`,
  'Add a member': 'switch-on d $d',
  // The machine with history is lost, and only another one has the backup with the latest large value.
  'Replace a machine': `${SUBMIT_LARGE}
    ssh root@$b 'set -a; . /etc/reeve/reeve.env
      /opt/reeve/current/node_modules/.bin/reeve backup --to /var/backups/reeve --auth @/etc/reeve/operator.auth
      chown -R reeve: /var/backups/reeve'
    save_ledger $d; destroy $d; switch-on d2 $d
    a=$e; ssh root@$a poweroff; await_load`,
  // While only two members run, both have every acknowledged write, so the ledger can be exact.
  'Recover from lost quorum': `${RUN_LARGE}
    ssh root@$c 'systemctl stop reeve && rm -r /var/lib/reeve/*'; await_load
    ssh root@$d 'systemctl stop reeve && rm -r /var/lib/reeve/*'`,
};

interface LoadTask {
  readonly id: string;
  readonly once: boolean;
  readonly outcome: string;
}

describeMachines('the runbook, under load', () => {
  let network: Network;

  async function follow(step: Example): Promise<void> {
    await network.run(BEFORE[step.title] ?? '');
    await network.follow(step);
    await network.run('await_load');
  }

  /** Stops the load, and returns its tasks with what their handlers wrote to the ledgers. */
  async function collectTasks() {
    const directory = temporaryDirectory();
    const tasks: LoadTask[] = JSON.parse(await network.run('stop_load; node load.mjs collect acknowledged'));
    await network.run(
      `find saved $WORLD/*/var/lib/reeve-agent -name '*.ledger' -exec cat {} + > ${directory}/all.ledger`,
    );
    const ledgers = readLedgers(directory);
    expect(tasks.length).toBeGreaterThan(0);
    return tasks.map((task) => ({ ...task, ...witnessedOf(ledgers, task.id) }));
  }

  beforeAll(async () => {
    network = await Network.start();
    await network.run(
      `${SEPARATE_UNITS}\n${DEPLOY_LEDGER}\ncp cluster/ca.pem cluster/viewer.env saved; start_load; await_load`,
    );
  });

  test('has a step for every event that the test injects', () => {
    expect(procedures.map(({ title }) => title)).toEqual(expect.arrayContaining(Object.keys(BEFORE)));
  });

  test('the roles from reeve init let a handler submit a child', async () => {
    expect(await network.run('npx reeve submit parent --wait')).toBe('7\n');
  });

  test.each(procedures.slice(0, firstFailure))('$title', follow);

  test('replacing the running host of history keeps the latest large value', async () => {
    await network.run(`${SUBMIT_LARGE}
      switch-on e $e; npx reeve cluster replace cluster $a $e; set -a; . cluster/operator.env; set +a
      ${RUN_LARGE}
      save_ledger $a; destroy $a`);
  });

  test('planned changes fail no submit, and every task runs exactly once', async () => {
    const tasks = await collectTasks();
    const errors = await network.run('cat acknowledged.errors; : > acknowledged; start_load; await_load');
    const wrong = tasks.filter(
      ({ outcome, starts, ends }) => outcome !== 'succeeded' || starts.length * ends.length !== 1,
    );
    expect({ errors, wrong }).toEqual({ errors: '', wrong: [] });
  });

  test.each(procedures.slice(firstFailure))('$title', follow);

  test('failures lose no task, repeat no at-most-once task, and reuse no fencing token', async () => {
    const tasks = await collectTasks();
    const wrong = tasks.filter(({ once, outcome, starts, ends }) => {
      if (once ? starts.length > 1 : new Set(starts).size < starts.length) return true;
      return outcome === 'succeeded' ? ends.length === 0 : !(once && outcome === 'lost');
    });
    expect(wrong).toEqual([]);
    expect(tasks.slice(-2).map(({ outcome }) => outcome)).toEqual(['succeeded', 'succeeded']);
  });
});
