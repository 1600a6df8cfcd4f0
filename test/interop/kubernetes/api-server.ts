import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { programPath } from './chart.ts';

export type Kubectl = (words: readonly string[], input?: object) => Promise<{ code: number | null; output: string }>;

/** Starts etcd and a kube-apiserver on loopback. Without controllers and nodes, it validates and stores objects. */
export async function startApiServer(): Promise<Kubectl> {
  const directory = temporaryDirectory();
  const [key, tokens] = [join(directory, 'key.pem'), join(directory, 'tokens.csv')];
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  writeFileSync(key, privateKey.export({ type: 'sec1', format: 'pem' }));
  writeFileSync(tokens, 'token,admin,admin,system:masters\n');
  const etcd = `http://127.0.0.1:${await freePort()}`;
  const port = await freePort();
  await startProcess(
    [
      programPath('etcd'),
      `--data-dir=${directory}/etcd`,
      `--listen-client-urls=${etcd}`,
      `--advertise-client-urls=${etcd}`,
      `--listen-peer-urls=http://127.0.0.1:${await freePort()}`,
      '--unsafe-no-fsync',
    ],
    {},
  );
  await startProcess(
    [
      programPath('kube-apiserver'),
      `--etcd-servers=${etcd}`,
      `--cert-dir=${directory}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      `--token-auth-file=${tokens}`,
      '--service-account-issuer=test',
      `--service-account-key-file=${key}`,
      `--service-account-signing-key-file=${key}`,
      '--service-cluster-ip-range=10.96.0.0/24',
    ],
    {},
  );
  const connection = [`--server=https://127.0.0.1:${port}`, '--token=token', '--insecure-skip-tls-verify'];
  const kubectl: Kubectl = async (words, input) => {
    const argv = [programPath('kubectl'), ...connection, `--cache-dir=${directory}/cache`, ...words];
    const command = new TestProcess(argv, { env: { KUBECONFIG: '/dev/null' }, input: JSON.stringify(input ?? {}) });
    return { code: (await command.exited).code, output: command.stdout + command.stderr };
  };
  const isReady = () => kubectl(['get', '--raw', '/readyz']).then(({ code }) => code === 0);
  await eventually(isReady, { what: 'the API server is ready', deadlineMs: 120_000 });
  return kubectl;
}
