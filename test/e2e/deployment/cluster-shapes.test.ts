import { expect, jest, test } from '@jest/globals';
import { DEPLOY_LEDGER, describeMachines, Network, RUN_LARGE, STEP_MS_MAX, SUBMIT_LARGE } from '../machines/network.ts';

jest.setTimeout(2 * STEP_MS_MAX);

const LOG_IN = 'set -a; . cluster/operator.env; set +a';

/** Uses Debian's PostgreSQL, which `.ci/install-peers` installs. */
const START_POSTGRES = `switch-on db 10.0.0.8
ssh root@10.0.0.8 'set -e; cd /; bin=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1); data=/var/tmp/postgres
  as_postgres() { setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
  as_postgres $bin/initdb --no-sync --encoding UTF8 --auth trust $data
  echo "host all all 10.0.0.0/24 trust" >> $data/pg_hba.conf
  as_postgres $bin/pg_ctl start -D $data -l $data/log -o "-h 10.0.0.8 -k $data"'`;

describeMachines('reeve cluster', () => {
  test('with PostgreSQL, large values survive the loss of a host, and its successor runs history', async () => {
    const network = await Network.start();
    await network.run(`npm install ~/reeve-2.0.0.tgz\n${START_POSTGRES}
      npx reeve init cluster --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --database 'postgres://postgres@10.0.0.8/postgres?sslmode=disable'
      npx reeve cluster apply cluster; ${LOG_IN}\n${DEPLOY_LEDGER}\n${SUBMIT_LARGE}`);
    await network.run(`destroy 10.0.0.1; switch-on d 10.0.0.4\n${RUN_LARGE}
      npx reeve cluster replace cluster 10.0.0.1 10.0.0.4 --no-drain; ${LOG_IN}`);
    const health = await network.run('curl -sf --cacert cluster/ca.pem https://10.0.0.4:7338/healthz');
    expect(JSON.parse(health).components.history.status).toBe('ok');
    await network.run('npx reeve history verify');
  });

  test('an upgrade renews the ACLs of every namespace', async () => {
    const network = await Network.start();
    await network.run(`npm install ~/reeve-2.0.0.tgz; npx reeve init cluster --hosts 10.0.0.1
      npx reeve cluster apply cluster; ${LOG_IN}
      npx reeve namespaces create team; npx reeve znode create /reeve/namespaces/team/open`);
    const check = async () => JSON.parse(await network.run('npx reeve -n team access check world:anyone --json'));
    expect(await check()).toMatchObject({ open: 1 });
    await network.run('npx reeve cluster apply cluster --upgrade');
    expect(await check()).toMatchObject({ open: 0 });
  });

  test('on one host, a restart also replaces the fleet workers, and leaves nothing to apply', async () => {
    const network = await Network.start();
    await network.run(`npm install ~/reeve-2.0.0.tgz; npx reeve init cluster --hosts 10.0.0.1
      npx reeve cluster apply cluster; ${LOG_IN}\n${DEPLOY_LEDGER}`);
    const readPid = async () => JSON.parse(await network.run('npx reeve hosts list --json')).agent.workers[0].pid;
    const before = await readPid();
    await network.run('npx reeve cluster restart cluster');
    expect(await readPid()).not.toBe(before);
    expect(await network.run('npx reeve cluster apply cluster --dry-run')).toBe('10.0.0.1: no change\n');
    // Only a privileged systemd can lower the score, so this compares the others with the supervisor's.
    const readScore = async (pid: string) =>
      Number(await network.run(`ssh root@10.0.0.1 'cat /proc/${pid}/oom_score_adj'`));
    const find = (command: string) => `$(pgrep -of " [${command[0]}]${command.slice(1)} --")`;
    const supervisor = await readScore(find('serve'));
    expect(await readScore(find('coordinator'))).toBe(supervisor);
    expect(await readScore(await readPid())).toBe(Math.min(supervisor + 500, 1_000));
    // ps prints no nice value under the idle scheduling policy. It is the 17th field after the name.
    const stat = await network.run(`ssh root@10.0.0.1 'cat /proc/${find('history')}/stat'`);
    expect(Number(stat.split(') ').at(-1)?.split(' ')[16])).toBeGreaterThanOrEqual(5);
  });
});
