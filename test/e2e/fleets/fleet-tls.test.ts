import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { CertificateAuthority, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { QUICK, releaseOf } from './fleet-stage.ts';

const START_MS_MAX = 90_000;

test('with TLS, releases, worker logs and task logs travel over it, also into a backup', async () => {
  const [authority, directory] = [new CertificateAuthority(), temporaryDirectory()];
  const server = authority.issue({ subject: '/CN=server' });
  const env = {
    REEVE_TLS_CA: authority.cert,
    REEVE_TLS_CERT: server.cert,
    REEVE_TLS_KEY: server.key,
    REEVE_CONNECT: '',
  };
  const start = async (...words: readonly string[]) => {
    const service = new TestProcess(reeve(...words, '--json'), { env });
    await service.until(() => service.stdout.includes('\n'), {
      what: `${words[0]} is ready`,
      deadlineMs: START_MS_MAX,
    });
    return JSON.parse(service.stdout);
  };
  const run = async (...words: readonly string[]) => {
    const command = new TestProcess(reeve(...words), { env });
    expect({ ...(await command.exited), stderr: command.stderr }).toMatchObject({ code: 0 });
    return command.stdout;
  };
  const tls = ['--tls-cert', server.cert, '--tls-key', server.key, '--tls-ca', authority.cert];
  const { port, securePort } = await start('coordinator', '--data-dir', join(directory, 'data'), '--port', '0', ...tls);
  env.REEVE_CONNECT = `127.0.0.1:${securePort || port}`;
  await start('master');
  const { both } = authority.issue({ subject: '/CN=agent', hosts: 'DNS:agent.example' });
  // The release is uploaded to two hosts, so the third fetches it from them.
  const startAgent = (host: string) =>
    start('agent', '--host', host, '--data-dir', join(directory, host), '--listen-cert', both, '--stop-workers', '1s');
  for (const { address } of await Promise.all(['a', 'b', 'c'].map(startAgent)))
    expect(address).toMatch(/^https:\/\/agent\.example@/);

  const code = "export const talk = () => { console.log('first line'); console.log('x'.repeat(50_000)); };";
  const fleet = { fleet: 'talk', release: releaseOf({ version: 1, code }), handlers: ['handlers.mjs'], perHost: 1 };
  writeFileSync(
    join(directory, 'fleet.yaml'),
    JSON.stringify({ ...fleet, roll: { ...QUICK, deadlineMs: START_MS_MAX } }),
  );
  await run('fleet', 'apply', join(directory, 'fleet.yaml'));
  expect(await run('workers', '--json')).not.toContain('http://');
  const taskId = (await run('submit', 'talk')).trim();
  expect(await run('tasks', 'logs', taskId, '--follow')).toContain('first line');
  expect(await run('fleet', 'logs', 'talk')).toContain('started');
  expect(JSON.parse(await run('backup', '--to', join(directory, 'backups'), '--json'))).toMatchObject({ releases: 1 });
  // Its workers would outlive the agents.
  await run('fleet', 'delete', 'talk');
}, 220_000);
